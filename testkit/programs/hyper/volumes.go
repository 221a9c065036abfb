package main

import (
	"context"
	"flag"
	"os"
	"path/filepath"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/sig-storage-lib-external-provisioner/v11/controller"
)

// Directories on the nodes' disks as volumes. Kubernetes mounts such a volume on its own node only, and gives it to the
// group that the pod asks for.
type directories struct {
	// NAME/ in `nodes` holds the files of the node NAME, `volumes` is a directory among them.
	nodes, volumes string
}

func provisionVolumes() {
	kubeconfig := flag.String("kubeconfig", "", "of the cluster")
	name := flag.String("provisioner", "", "name that storage classes give")
	var d directories
	flag.StringVar(&d.nodes, "nodes", "", "directory with the files of each node")
	flag.StringVar(&d.volumes, "volumes", "", "where a node has its volumes")
	flag.Parse()
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		panic(err)
	}
	client := kubernetes.NewForConfigOrDie(config)
	ctx := context.Background()
	controller.NewProvisionController(ctx, client, *name, d, controller.LeaderElection(false)).Run(ctx)
}

func (d directories) Provision(
	_ context.Context, options controller.ProvisionOptions,
) (*core.PersistentVolume, controller.ProvisioningState, error) {
	node := options.SelectedNode.Name
	path := filepath.Join(d.volumes, options.PVName)
	if err := os.Mkdir(filepath.Join(d.nodes, node, path), 0o770); err != nil && !os.IsExist(err) {
		return nil, controller.ProvisioningFinished, err
	}
	here := core.NodeSelectorRequirement{
		Key: core.LabelHostname, Operator: core.NodeSelectorOpIn, Values: []string{node},
	}
	return &core.PersistentVolume{
		ObjectMeta: meta.ObjectMeta{Name: options.PVName},
		Spec: core.PersistentVolumeSpec{
			AccessModes:                   options.PVC.Spec.AccessModes,
			Capacity:                      options.PVC.Spec.Resources.Requests,
			PersistentVolumeReclaimPolicy: *options.StorageClass.ReclaimPolicy,
			PersistentVolumeSource: core.PersistentVolumeSource{
				Local: &core.LocalVolumeSource{Path: path},
			},
			NodeAffinity: &core.VolumeNodeAffinity{Required: &core.NodeSelector{
				NodeSelectorTerms: []core.NodeSelectorTerm{{MatchExpressions: []core.NodeSelectorRequirement{here}}},
			}},
		},
	}, controller.ProvisioningFinished, nil
}

func (d directories) Delete(_ context.Context, volume *core.PersistentVolume) error {
	node := volume.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Values[0]
	return os.RemoveAll(filepath.Join(d.nodes, node, volume.Spec.Local.Path))
}
