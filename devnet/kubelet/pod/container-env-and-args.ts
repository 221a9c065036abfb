/** Environment and arguments of a container's process. */
import { getSourceMapsSupport } from "node:module";
import { type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { contentsOf, rewritePath, type VolumeSources } from "./mounts.ts";
import type { ContainerSpec, PodPlan } from "./spec.ts";

export interface Command {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

export type CommandResult =
  { readonly kind: "command"; readonly command: Command } | { readonly kind: "missing"; readonly message: string };

/**
 * Returns the command as in a container: `$(NAME)` in arguments and values stands for a variable, `$$(NAME)` for
 * itself. In addition, paths below mounts become real ones, and `PORT_<NAME>` holds each named port, because replicas
 * of a Deployment share one address here and have different ports (`deployments.ts`).
 */
export function resolveCommand(pod: StoredObject, plan: PodPlan, root: string, sources: VolumeSources): CommandResult {
  const { container } = plan;
  const env = new Map<string, string>();
  for (const { name, value, valueFrom } of container.env) {
    const found =
      valueFrom === undefined ? expandVariables(value, env) : resolveValueFrom(valueFrom, pod, plan, sources);
    if (found === undefined) return { kind: "missing", message: `nothing to read the variable ${name} from` };
    env.set(name, rewritePath(found, container, root));
  }
  for (const { name, containerPort } of container.ports)
    if (name !== undefined) env.set(`PORT_${name.toUpperCase().replaceAll("-", "_")}`, String(containerPort));
  const args = container.args.map((arg) => rewritePath(expandVariables(arg, env), container, root));
  return { kind: "command", command: { args, env: Object.fromEntries(env) } };
}

type ValueFrom = NonNullable<ContainerSpec["env"][number]["valueFrom"]>;

/** Returns the value; undefined when the object or the key is missing. */
function resolveValueFrom(
  from: ValueFrom,
  pod: StoredObject,
  plan: PodPlan,
  sources: VolumeSources,
): string | undefined {
  const { fieldRef, configMapKeyRef, secretKeyRef } = from;
  if (fieldRef) return resolveFieldRef(fieldRef.fieldPath, pod, plan);
  const ref = configMapKeyRef ?? secretKeyRef;
  if (!ref) return "";
  const object = configMapKeyRef ? sources.configMap(ref.name) : sources.secret(ref.name);
  const bytes = object && contentsOf(object).get(ref.key);
  return bytes?.toString("utf8") ?? (ref.optional ? "" : undefined);
}

function resolveFieldRef(path: string, { metadata }: StoredObject, plan: PodPlan): string {
  switch (path) {
    case "metadata.name":
    case "metadata.namespace":
    case "metadata.uid":
      return textAt(metadata, path.slice("metadata.".length));
    case "spec.nodeName":
      return plan.nodeName;
    case "status.podIP":
    case "status.hostIP":
      return "127.0.0.1";
    default: {
      const [, part, key] = /^metadata\.(labels|annotations)\['([^']+)'\]$/.exec(path) ?? [];
      return (part === "labels" ? metadata.labels : metadata.annotations)?.[key ?? ""] ?? "";
    }
  }
}

function expandVariables(text: string, env: ReadonlyMap<string, string>): string {
  return text.replace(/\$(\$)?\(([A-Za-z_][A-Za-z0-9_.-]*)\)/g, (whole, escaped, name) =>
    escaped ? whole.slice(1) : (env.get(name) ?? whole),
  );
}

/** Returns the part of our own environment that processes get: enough to run Node, and its choice of source maps. */
export function hostEnvironment(): Readonly<Record<string, string>> {
  const names = ["PATH", "HOME", "TMPDIR", "TZ", "LANG", "LC_ALL", "SystemRoot"];
  const own = names.flatMap((name) => (process.env[name] ? [[name, process.env[name]]] : []));
  const sourceMaps = getSourceMapsSupport().enabled && { NODE_OPTIONS: "--enable-source-maps" };
  return { ...Object.fromEntries(own), ...sourceMaps };
}
