package main

import (
	"context"
	"flag"
	"net/http"
	"net/url"
	"os"
	"time"

	"k8s.io/apiserver/pkg/server"
	"k8s.io/klog/v2"
	metrics "sigs.k8s.io/custom-metrics-apiserver/pkg/cmd"
	prometheus "sigs.k8s.io/prometheus-adapter/pkg/client"
	"sigs.k8s.io/prometheus-adapter/pkg/config"
	external "sigs.k8s.io/prometheus-adapter/pkg/external-provider"
	"sigs.k8s.io/prometheus-adapter/pkg/naming"
)

// adapt is the Prometheus adapter for external metrics. Its provider is the published one; the published command does not
// build with this Kubernetes.
func adapt() {
	adapter := metrics.AdapterBase{Name: "prometheus-adapter"}
	flags := adapter.Flags()
	address := flags.String("prometheus-url", "", "where Prometheus answers")
	rules := flags.String("config", "", "file of the adapter's configuration")
	relist := flags.Duration("metrics-relist-interval", 10*time.Minute, "between two looks at which series there are")
	flags.AddGoFlagSet(flag.CommandLine)
	must(flags.Parse(os.Args[1:]))

	base, err := url.Parse(*address)
	must(err)
	read, err := config.FromFile(*rules)
	must(err)
	mapper, err := adapter.RESTMapper()
	must(err)
	namers, err := naming.NamersFromConfig(read.ExternalRules, mapper)
	must(err)

	ctx := server.SetupSignalContext()
	asked := withoutTimeout{prometheus.NewGenericAPIClient(http.DefaultClient, base, nil)}
	client := prometheus.NewClientForAPI(asked, http.MethodGet)
	provider, runner := external.NewExternalPrometheusProvider(client, namers, *relist, *relist)
	runner.RunUntil(ctx.Done())
	adapter.WithExternalMetrics(provider)
	must(adapter.Run(ctx))
}

// withoutTimeout asks for no time limit of Prometheus: the adapter writes the time that is left as a negative one, which
// newer versions of Prometheus refuse.
type withoutTimeout struct{ prometheus.GenericAPIClient }

func (c withoutTimeout) Do(ctx context.Context, verb, endpoint string, query url.Values) (prometheus.APIResponse, error) {
	query.Del("timeout")
	return c.GenericAPIClient.Do(ctx, verb, endpoint, query)
}

func must(err error) {
	if err != nil {
		klog.Fatal(err)
	}
}
