/**
 * Paths of the kubelet's files, under `.swarm`. Pods have no file system of their own here. Each gets a directory, in
 * which it runs and which contains links to its mounts. A program finds its files by three rules:
 * - arguments and variables that begin with a mount path are rewritten to the real path (`mounts.ts`);
 * - a relative path, such as `var/lib/validator` in a configuration, means the same here as below `/` in a container;
 * - `podPath` returns the real path of a pod's path, for configurations with absolute paths.
 */
import { join, resolve } from "node:path";
import { swarmLayout } from "../../cli/client/devnet-directory-layout.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { swarmOf } from "./labels.ts";

export interface KubeletLayout {
  readonly root: string;
  /** Pid files of running processes: `pid-files.ts`. */
  readonly run: string;
  /** Bundles by digest: `images.ts`. */
  readonly bundles: string;
  /** Returns the parent of a swarm's claim directories. */
  readonly volumes: (swarm: string) => string;
  readonly volumeOf: (claim: StoredObject) => string;
  readonly logOf: (pod: StoredObject) => string;
  /** Directories of pods: `<namespace>/<pod>` below it. */
  readonly pods: string;
  readonly podOf: (namespace: string, pod: string) => PodLayout;
}

export interface PodLayout {
  readonly directory: string;
  /** Root of the container's files, and its working directory. */
  readonly root: string;
  /** Files from config maps and secrets, and empty directories, by volume. */
  readonly volumes: string;
}

/** Directory name for objects without a swarm's label. */
const defaultSwarm = "default";

export function kubeletLayout(base: string): KubeletLayout {
  const root = resolve(base);
  const volumes = (swarm: string) => swarmLayout(swarm === "" ? defaultSwarm : swarm, root).volumes;
  const pods = join(root, "pods");
  return {
    root,
    pods,
    run: join(root, "run"),
    bundles: join(root, "bundles"),
    volumes,
    volumeOf: (claim) => join(volumes(swarmOf(claim)), claim.metadata.name),
    logOf: (pod) => join(swarmLayout(swarmOf(pod) || defaultSwarm, root).logs, `${pod.metadata.name}.log`),
    podOf(namespace, pod) {
      const directory = join(pods, namespace, pod);
      return { directory, root: join(directory, "root"), volumes: join(directory, "volumes") };
    },
  };
}

/** Returns the real path of a path inside a pod; valid as long as the pod exists. */
export function podPath(layout: KubeletLayout, namespace: string, pod: string, path: string): string {
  return join(layout.podOf(namespace, pod).root, path);
}
