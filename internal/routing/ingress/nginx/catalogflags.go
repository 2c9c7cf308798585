package nginx

import (
	"slices"
	"strings"
)

// controllerFlags returns the flags of the controller, including those of its logging library.
func controllerFlags() []Setting {
	return slices.Concat(
		flags(Converted, `configmap`,
			"its keys are converted"),
		flags(Converted, `controller-class=k8s.io/ingress-nginx ingress-class=nginx ingress-class-by-name=false`,
			"selects the names in additionalClasses"),
		flags(Converted, `watch-ingress-without-class=false`,
			"becomes serveWithoutClass"),
		flags(Converted, `annotations-prefix=nginx.ingress.kubernetes.io`,
			"becomes annotationPrefix"),
		flags(Converted, `default-ssl-certificate`,
			"becomes the certificate of the HTTPS listener"),
		flags(Converted, `tcp-services-configmap udp-services-configmap`,
			"each exposed port becomes a listener and a route"),
		flags(Converted, `publish-service`,
			"selects the Service whose settings the Gateway gets"),
		flags(Converted, `http-port=80 https-port=443`,
			"identifies the ports of that Service"),
		flags(Converted, `enable-ssl-passthrough=false`,
			"without the flag, an Ingress with ssl-passthrough is reported and not converted"),
		flags(Converted, `disable-svc-external-name=false`,
			"an Ingress with an ExternalName Service is reported and not converted"),

		flags(Differs, `watch-namespace watch-namespace-selector`,
			"a class serves all namespaces that Aether watches; limit them with the Helm value watchNamespaces, or with an admission policy"),
		flags(Differs, `disable-catch-all=false`,
			"a class also serves Ingresses that have spec.defaultBackend; forbid them with an admission policy"),
		flags(Differs, `default-backend-service`,
			"unmatched requests get an empty 404, and there are no default error pages; run the backend in the Gateway's namespace, and set defaultBackend in the IngressParameters"),
		flags(Differs, `publish-status-address report-node-internal-ip-address=false`,
			"Ingresses get the address of the Gateway's Service; to publish another one, keep publishStatus false, or set the target annotation of external-dns on each Ingress"),
		flags(Differs, `update-status=true`,
			"Aether writes the status of Ingresses unless publishStatus is false"),
		flags(Differs, `enable-ssl-chain-completion=false`,
			"missing intermediate certificates are not downloaded; put the whole chain in each Secret"),
		flags(Differs, `enable-topology-aware-routing=false`,
			"a Gateway sends requests to the endpoints of all zones"),
		flags(Differs, `health-check-path=/healthz healthz-port=10254 healthz-host`,
			"the proxies lack this health endpoint; change the load balancer's probe if it uses it"),
		flags(Differs, `default-server-port=8181`,
			"no port leads directly to the default backend"),
		flags(Differs, `shutdown-grace-period=0`,
			"the Helm value sharedProxy.drain.delaySeconds sets how long a stopping proxy accepts connections"),
		flags(Differs, `maxmind-license-key maxmind-mirror maxmind-edition-ids=GeoLite2-City,GeoLite2-ASN`,
			"there are no GeoIP variables"),

		flags(Unnoticed, `apiserver-host certificate-authority kubeconfig`,
			"concerns the controller's connection to the API server"),
		flags(Unnoticed, `election-id election-ttl disable-leader-election=false status-update-interval update-status-on-shutdown=true`,
			"decides which pod of ingress-nginx writes the status, and when"),
		flags(Unnoticed, `sync-period sync-rate-limit dynamic-configuration-retries disable-sync-events=false`,
			"concerns how the controller reloads nginx"),
		flags(Unnoticed, `validating-webhook validating-webhook-certificate validating-webhook-key disable-full-test=false`,
			"concerns the admission webhook, which handles no traffic"),
		flags(Unnoticed, `enable-annotation-validation=true deep-inspect=true`,
			"guards the configuration file of nginx, and Aether writes no such file"),
		flags(Unnoticed, `enable-metrics=false metrics-per-host=true metrics-per-undefined-host=false report-status-classes=false time-buckets
			length-buckets size-buckets bucket-factor max-buckets exclude-socket-metrics monitor-max-batch-size`,
			"concerns the metrics of ingress-nginx"),
		flags(Unnoticed, `profiling=true profiler-port profiler-address`,
			"concerns the controller's profiler"),
		flags(Unnoticed, `status-port stream-port ssl-passthrough-proxy-port internal-logger-address health-check-timeout`,
			"concerns a connection within the pod"),
		flags(Unnoticed, `version=false maxmind-retries-count maxmind-retries-timeout post-shutdown-grace-period`,
			"applies only before nginx starts or after it stops"),
		flags(Unnoticed, `v vmodule logtostderr=true alsologtostderr=false stderrthreshold log_dir log_file log_file_max_size log_backtrace_at
			add_dir_header=false skip_headers=false skip_log_headers=false one_output=false`,
			"concerns the controller's own log"),
	)
}

// flags returns an entry for each NAME or NAME=DEFAULT in a list.
func flags(support Support, names, text string) (list []Setting) {
	for entry := range strings.FieldsSeq(names) {
		name, unset, _ := strings.Cut(entry, "=")
		list = append(list, Setting{Kind: ControllerFlag, Name: name, Default: unset, Support: support, Text: text})
	}
	return list
}
