/** Every mistake in a pod template, made in each component's. */
import type { Edits, InvalidSpec } from "./invalid-spec-types.ts";

/** Paths of the templates, with the edits that add their components. */
const templates: Readonly<Record<string, Edits>> = {
  podTemplate: {},
  "gateway.podTemplate": {},
  "archive.podTemplate": {},
  "checkpoints.podTemplate": { "spec.checkpoints": { everyBlocks: 1_000, destination: { pvc: {} } } },
};

const sidecar = { name: "agent", image: "agent:1" };

const mistakesAt = (path: string) => [
  {
    name: "a toleration of a value without a key",
    template: { tolerations: [{ value: "x" }] },
    field: "tolerations",
    message: "A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.",
  },
  {
    name: "tolerationSeconds without NoExecute",
    template: { tolerations: [{ key: "a", tolerationSeconds: 5 }] },
    field: "tolerations",
    message: "tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.",
  },
  {
    name: "a volume with two sources",
    template: { volumes: [{ name: "rules", configMap: { name: "rules" }, emptyDir: {} }] },
    field: "volumes",
    message: "Each volume needs exactly one of configMap and emptyDir. Remove or add one.",
  },
  {
    name: "a sidecar that mounts an undeclared volume",
    template: { sidecars: [{ ...sidecar, volumeMounts: [{ name: "keys", mountPath: "/keys" }] }] },
    field: "sidecars",
    message:
      "A sidecar can only mount volumes that podTemplate.volumes lists. Add the volume there, or remove the mount.",
  },
  {
    name: "a sidecar with a service account",
    template: { serviceAccountName: "signer", sidecars: [sidecar] },
    field: "serviceAccountName",
    message: "Sidecars would get the cloud permissions of this account. Remove the account or the sidecars.",
  },
  {
    name: "more CPU than the limit",
    template: { resources: { requests: { cpu: 2 }, limits: { cpu: "500m" } } },
    field: "resources.requests.cpu",
    message: `A request of 2 is above the limit of 500m. Lower it, or raise ${path}.resources.limits.cpu.`,
  },
  {
    name: "more memory than the limit",
    template: { resources: { requests: { memory: "4Gi" }, limits: { memory: "4G" } } },
    field: "resources.requests.memory",
    message: `A request of 4Gi is above the limit of 4G. Lower it, or raise ${path}.resources.limits.memory.`,
  },
];

export const invalidPodTemplates: readonly InvalidSpec[] = Object.entries(templates).flatMap(([path, component]) =>
  mistakesAt(path).map(({ name, template, field, message }) => ({
    name: `${name} in ${path}`,
    set: { ...component, [`spec.${path}`]: template },
    field: `spec.${path}.${field}`,
    message,
  })),
);
