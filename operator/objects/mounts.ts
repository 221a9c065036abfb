/** Mount paths of a pod's volumes. */

/**
 * Volumes by purpose: data, configuration file, private keys, the pod's certificate, a gateway's certificate for
 * clients and their authority, checkpoints, the files of `spec.outgoing`, and the credentials of a sink or a store.
 */
export type Mount =
  | "data"
  | "config"
  | "keys"
  | "wrapping-key"
  | "tls"
  | "server-tls"
  | `screening-${string}`
  | "checkpoints"
  | "outgoing"
  | "sink"
  | "agent-key"
  | "proving-keys"
  | "store-keys"
  | "key-store-keys"
  | "second-store-keys"
  | "second-key-store-keys"
  | "archive-store-keys"
  | "trail-store-keys";

export const mountPath = (mount: Mount) => `/var/lib/swarm/${mount}`;

/**
 * Path for configuration files, relative to the container's working directory, which is the root. On the devnet pods
 * share the file system, and the working directory is the pod's own root.
 */
export const relativePath = (mount: Mount) => mountPath(mount).slice(1);
export const workingDir = "/";

/** Relative paths of the PEM files in a Secret of type kubernetes.io/tls. */
export const tlsFilesOf = (mount: Mount) => ({
  ca: `${relativePath(mount)}/ca.crt`,
  cert: `${relativePath(mount)}/tls.crt`,
  key: `${relativePath(mount)}/tls.key`,
});

/**
 * Keys that are mounted from a Secret named in a spec; a person who edits a swarm cannot read other Secrets by naming
 * them.
 */
const filesOf = {
  tls: ["ca.crt", "tls.crt", "tls.key"],
  "server-tls": ["tls.crt", "tls.key"],
  "agent-key": ["agent.key"],
  "store-keys": ["accessKeyId", "secretAccessKey"],
  "key-store-keys": ["accessKeyId", "secretAccessKey"],
  "second-store-keys": ["accessKeyId", "secretAccessKey"],
  "second-key-store-keys": ["accessKeyId", "secretAccessKey"],
  "archive-store-keys": ["accessKeyId", "secretAccessKey"],
  "trail-store-keys": ["accessKeyId", "secretAccessKey"],
} as const satisfies Partial<Record<Mount, readonly string[]>>;

/** Volume and mount of the ConfigMap with a pod's configuration. */
export const configMount = (name: string) => ({
  volumes: [{ name: "config", configMap: { name } }],
  volumeMounts: [{ name: "config", mountPath: mountPath("config"), readOnly: true }],
});

/** Volume and mount of a PersistentVolumeClaim. */
export const claimMount = (name: Mount, claimName: string, options: { readonly readOnly?: true } = {}) => ({
  volumes: [{ name, persistentVolumeClaim: { claimName, ...options } }],
  volumeMounts: [{ name, mountPath: mountPath(name), ...options }],
});

/** Volume and mount of a data folder that ends with the pod. */
export const scratchMount = {
  volumes: [{ name: "data", emptyDir: {} }],
  volumeMounts: [{ name: "data", mountPath: mountPath("data") }],
};

export const screeningMountOf = (bic: string): Mount => `screening-${bic}`.toLowerCase() as Mount;

/** The Secret is optional, so that one bank's mistake does not keep the others' gateways from starting. */
export function screeningMount(bic: string, secretName: string) {
  const name = screeningMountOf(bic);
  return {
    volumes: [{ name, secret: { secretName, optional: true, items: filesOf.tls.map((key) => ({ key, path: key })) } }],
    volumeMounts: [{ name, mountPath: mountPath(name), readOnly: true }],
  };
}

/** Keys of the Secret with the wrapping key. */
export const wrappingKeyFiles = { current: "wrapping.key", previous: "wrapping.key.previous" } as const;

/** `wrappingKeyFile` of a configuration. */
export const wrappingKeyFile = `${relativePath("wrapping-key")}/${wrappingKeyFiles.current}`;

/** The Secret is optional, because the previous key is mostly absent. A process without its key says so itself. */
export function wrappingKeyMount(secretName: string) {
  const name = "wrapping-key";
  const items = Object.values(wrappingKeyFiles).map((key) => ({ key, path: key }));
  return {
    volumes: [{ name, secret: { secretName, optional: true, items } }],
    volumeMounts: [{ name, mountPath: mountPath(name), readOnly: true }],
  };
}

/** Volume and mount of a Secret in a pod's spec; both empty without a Secret. */
export function secretMount(mount: keyof typeof filesOf, secretName: string | undefined) {
  return secretName === undefined
    ? { volumes: [], volumeMounts: [] }
    : {
        volumes: [{ name: mount, secret: { secretName, items: filesOf[mount].map((key) => ({ key, path: key })) } }],
        volumeMounts: [{ name: mount, mountPath: mountPath(mount), readOnly: true }],
      };
}
