// Command chaos-controller-manager is Chaos Mesh's with the faults of pods and of their network alone. Its own main package
// has those of three clouds besides, whose clients take longer to compile than all the rest of it.
package main

import (
	stdlog "log"

	"github.com/chaos-mesh/chaos-mesh/cmd/chaos-controller-manager/provider"
	"github.com/chaos-mesh/chaos-mesh/controllers/chaosimpl/networkchaos"
	"github.com/chaos-mesh/chaos-mesh/controllers/chaosimpl/podchaos"
	"github.com/chaos-mesh/chaos-mesh/controllers/chaosimpl/utils"
	"github.com/chaos-mesh/chaos-mesh/controllers/common"
	"github.com/chaos-mesh/chaos-mesh/controllers/config"
	"github.com/chaos-mesh/chaos-mesh/controllers/podnetworkchaos"
	"github.com/chaos-mesh/chaos-mesh/controllers/types"
	"github.com/chaos-mesh/chaos-mesh/controllers/utils/chaosdaemon"
	"github.com/chaos-mesh/chaos-mesh/controllers/utils/recorder"
	"github.com/chaos-mesh/chaos-mesh/pkg/grpc"
	"github.com/chaos-mesh/chaos-mesh/pkg/log"
	"github.com/chaos-mesh/chaos-mesh/pkg/metrics"
	"github.com/chaos-mesh/chaos-mesh/pkg/selector"
	"github.com/chaos-mesh/chaos-mesh/pkg/webhook"
	"github.com/go-logr/logr"
	"go.uber.org/fx"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	registry "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

func main() {
	logger, err := log.NewDefaultZapLogger()
	if err != nil {
		stdlog.Fatal(err)
	}
	log.ReplaceGlobals(logger)
	ctrl.SetLogger(logger)
	grpc.RPCTimeout = config.ControllerCfg.RPCTimeout
	fx.New(
		fx.Supply(logger, registry.Registry),
		provider.Module, selector.Module, types.ChaosObjects,
		podchaos.Module, networkchaos.Module, utils.Module,
		fx.Provide(chaosdaemon.New, recorder.NewRecorderBuilder, common.AllSteps, metrics.NewChaosControllerManagerMetricsCollector),
		fx.Invoke(common.Bootstrap, podnetworkchaos.Bootstrap, run),
	).Run()
}

type parameters struct {
	fx.In
	Manager       ctrl.Manager
	Authorization *authorization.AuthorizationV1Client
	Logger        logr.Logger
	Objects       []types.Object `group:"objs"`
}

// The webhooks, which fill in and refuse fields, and then everything.
func run(given parameters) error {
	for _, object := range given.Objects {
		hook := ctrl.NewWebhookManagedBy(given.Manager).For(object.Object)
		if err := hook.WithValidator(object.Object).WithDefaulter(object.Object).Complete(); err != nil {
			return err
		}
	}
	settings := config.ControllerCfg
	given.Manager.GetWebhookServer().Register("/validate-auth", &admission.Webhook{Handler: webhook.NewAuthValidator(
		settings.SecurityMode, given.Authorization, given.Manager.GetScheme(), settings.ClusterScoped,
		settings.TargetNamespace, settings.EnableFilterNamespace, given.Logger,
	)})
	return given.Manager.Start(ctrl.SetupSignalHandler())
}
