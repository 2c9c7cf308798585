# The tests that depend on the kernel, on Debian's kernels under qemu. See test/kernel/README.md.

KERNELS ?= 6.1 6.12
GUEST   := .build/cluster-tools/guest
FLOOD   := TestLongSlowTransfersAreShed
ifeq ($(strip $(KERNELS)),)
$(error KERNELS must name a kernel series, such as 6.1)
endif

# $(call in-guest,package,patterns) runs a package's tests in a new guest, whose kernel is the stem of the target.
# Each pattern must match the whole name of a test that passes.
in-guest = $(CLUSTER_PLAIN) -tags cluster,component,long -timeout 60m \
  -exec "'$(CURDIR)/$(GUEST)' -kernel $* -timeout 60m -tests '$(strip $(2))'" $(TESTFLAGS) $(1)
# Makes a target for each kernel, side by side.
on-each-kernel = $(STAGES) $(addprefix $(1)-,$(KERNELS))

.PHONY: kernel-test
kernel-test: guest-self-test ## run the tests that depend on the kernel under qemu (KERNELS=6.1)
	@$(call on-each-kernel,kernel-test)

.PHONY: short-kernel-test
short-kernel-test: short-kernel-test-6.1 ## e2e stage: run a part of kernel-test on Linux 6.1

short-kernel-test-%: kernel-programs
	$(call in-guest,./internal/mesh/capture,TestSharedSetsServeAllPods TestEgressRules TestStrictRefusesPlaintext \
	  TestPlaintextPorts TestRefusalsAreCounted TestDirectRules TestDirectRulesHoldASYNForItsAnswer \
	  TestOnlyTheNodesOwnConnectionsAreProbes TestTheReturnPathIsAddedRepairedAndRemoved TestEarlyDemuxIsOffOnlyWhileAnOldKernelNeedsIt \
	  TestEnvoyMayChooseThePortOfAPlaintextConnection TestDeletionWaitsForPlaintextConnectionsWithAChangedPort)
	$(call in-guest,./test/component/mesh,TestOnlyStreamsToALostPeerAreClosed)
	$(call in-guest,./test/kernel,TestNodeEnforcesAMemoryLimit)
	$(call in-guest,./test/e2e/overload,TestKernelMemoryOfADownload $(FLOOD)/HTTP1_downloads)

kernel-test-%:
	@$(MAKE) kernel-rules-$* kernel-mesh-floods-$* kernel-gateway-floods-$*

# A test of the shared sets is also named, so that a skip fails.
kernel-rules-%:
	$(call in-guest,./internal/mesh/capture,Test.* TestSharedSetsServeAllPods)
	$(call in-guest,./test/component/mesh,TestOnlyStreamsToALostPeerAreClosed TestAPodWithReversePathFilteringAndASmallMTU)
	$(call in-guest,./test/component/agent,TestNoisyPodLosesOnlyItsOwnConnections/idle_connections TestKernelMemoryOfADownload)
	$(call in-guest,./test/component/agent,TestPlaintextPorts TestEgressFollowsDNSAnswers TestAuditPredictsEnforcement)
	$(call in-guest,./test/cluster/machine,Test.*)
	$(call in-guest,./test/kernel,Test.*)

kernel-mesh-floods-%:
	$(call in-guest,./test/component/agent,$(FLOOD)/HTTP1_downloads)
	$(call in-guest,./test/component/agent,$(FLOOD)/HTTP1_uploads)

kernel-gateway-floods-%:
	$(call in-guest,./test/e2e/overload,TestKernelMemoryOfADownload $(FLOOD))

.PHONY: guest-self-test
guest-self-test: kernel-programs
	$(CLUSTER_TEST) $(TESTFLAGS) ./test/kernel/guest -args -series $(firstword $(KERNELS))

# Builds and downloads for the guests, which can do neither. Further kernels are downloaded at their first use.
.PHONY: kernel-programs
kernel-programs: build envoy cluster-programs cluster-packages
	@$(GO) build -o $(GUEST) ./test/kernel/guest
	@$(GUEST) -kernel $(firstword $(KERNELS))
