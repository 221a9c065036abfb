// Command otlp-receiver is the OpenTelemetry Collector's receiver of traces. What it takes goes to standard output, a
// line of OTLP's JSON for each request.
package main

import (
	"context"
	"flag"
	"log"
	"os"

	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/pdata/ptrace"
	"go.opentelemetry.io/collector/receiver/otlpreceiver"
	"go.opentelemetry.io/collector/receiver/receivertest"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	endpoint := flag.String("endpoint", "127.0.0.1:4318", "where it listens for OTLP over HTTP")
	flag.Parse()

	factory := otlpreceiver.NewFactory()
	settings := factory.CreateDefaultConfig()
	http := map[string]any{"endpoint": *endpoint}
	must(confmap.NewFromStringMap(map[string]any{"protocols": map[string]any{"http": http}}).Unmarshal(settings))
	text := ptrace.JSONMarshaler{}
	out, err := consumer.NewTraces(func(_ context.Context, traces ptrace.Traces) error {
		line, err := text.MarshalTraces(traces)
		if err == nil {
			_, err = os.Stdout.Write(append(line, '\n'))
		}
		return err
	})
	must(err)

	ctx := context.Background()
	receiver, err := factory.CreateTraces(ctx, receivertest.NewNopSettings(factory.Type()), settings, out)
	must(err)
	must(receiver.Start(ctx, componenttest.NewNopHost()))
	select {}
}
