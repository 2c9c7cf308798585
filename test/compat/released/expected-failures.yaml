# The tests of the latest release that fail against this tree's programs. Any other failure is a break.
#
#   test:    suite/TestName, down to the subtest that fails
#   output:  text that the failure must print
#   kind:    prose, internals, raised-limit or corrected-result
#   reason:  why no user of the release is harmed
release: 0.4.0
failures:
