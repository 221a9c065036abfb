/** The builds of Kubernetes that a control plane can run. */
import { join } from "node:path";
import { install } from "../programs/programs.ts";

/** Returns the command that runs a component, such as `etcd` or `kube-apiserver`. */
export type Kubernetes = (component: string) => readonly string[];

/** conda-forge's, which is only a control plane but needs no compiler. */
export const packagedKubernetes: Kubernetes = (component) => [
  component === "etcd" ? install("etcd") : join(install("control-plane"), component),
];

/** A build of testkit/programs/hyper, which also has the components of nodes. */
export function compiledKubernetes(hyper: string): Kubernetes {
  return (component) => [hyper, component];
}
