/** Divides a swarm's banks among its groups of gateways. The default gateways are the group `default`. */
import { bankName, groupUnit } from "../../protocol/gateway-groups.ts";
import { defaultGroup } from "../api/spec/gateway-groups.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { arrayAt, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { servedInstitutions } from "./gateway-placement.ts";
import { mountPath } from "./mounts.ts";
import {
  delegateKeyOf,
  gatewayGroupLabel,
  gatewayName,
  gatewayTlsSecret,
  institutionKeys,
  swarmLabels,
} from "./names.ts";
import type { Mounts } from "./workload.ts";
import { hasEnded } from "./workload-progress.ts";

/** Returns the names of all groups, `default` first. */
export const groupsOf = ({ gateway: { groups = [] } }: ValidatorSwarmSpec): readonly string[] => [
  defaultGroup,
  ...groups.map(({ name }) => name),
];

export const hasGroups = (spec: ValidatorSwarmSpec): boolean => groupsOf(spec).length > 1;

/** Returns the group of each bank that gateways serve, by BIC. */
export const groupsByBank = (spec: ValidatorSwarmSpec): ReadonlyMap<string, string> =>
  new Map(servedInstitutions(spec).map(({ bic, group = defaultGroup }) => [bic, group]));

export const banksOfGroup = (spec: ValidatorSwarmSpec, group: string): readonly string[] =>
  [...groupsByBank(spec)].flatMap(([bic, its]) => (its === group ? bic : []));

/** A gateway does not start without a bank, so such a group keeps its address and has no Deployment. */
export const isIdle = (spec: ValidatorSwarmSpec, group: string): boolean =>
  hasGroups(spec) && banksOfGroup(spec, group).length === 0;

/** Returns the spec of a swarm that had only this group's banks, and its settings as those of the default gateways. */
export function specOfGroup(spec: ValidatorSwarmSpec, group: string): ValidatorSwarmSpec {
  if (!hasGroups(spec)) return spec;
  const { genesis, gateway } = spec;
  const banks = new Set(banksOfGroup(spec, group));
  const own = gateway.groups?.find(({ name }) => name === group);
  const { replicas, service, tls } = own ?? gateway;
  return {
    ...spec,
    genesis: { ...genesis, institutions: genesis.institutions.filter(({ bic }) => banks.has(bic)) },
    gateway: {
      ...gateway,
      // On the devnet, the spec's ports are in use.
      ...(own && { port: undefined, grpcPort: undefined }),
      replicas: banks.size > 0 ? replicas : 0,
      service,
      tls,
      institutions: gateway.institutions.filter(({ bic }) => banks.has(bic)),
    },
  };
}

/** Returns how many gateways the spec asks for, in all groups. */
export const wantedGateways = (spec: ValidatorSwarmSpec): number =>
  groupsOf(spec).reduce((sum, group) => sum + specOfGroup(spec, group).gateway.replicas, 0);

/** The default gateways' Service selects by component alone, so the other groups are a component of their own. */
export const groupLabels = (swarm: string, group: string): Readonly<Record<string, string>> =>
  group === defaultGroup
    ? swarmLabels(swarm, "gateway")
    : { ...swarmLabels(swarm, "group-gateway"), [gatewayGroupLabel]: group };

/** Ends of a bank's files in the Secret: its key, the key before a rotation, a device's PIN, and its webhook's secret. */
const bankFiles = [".hex", ".hex.previous", ".pin", ".webhook"];

/**
 * Mounts the banks' keys: the whole Secret, unless the swarm has groups and one is named. A group's files are optional,
 * because most may appear later or never. A gateway without a bank's key says so itself.
 */
export function keysMount(swarm: string, spec: ValidatorSwarmSpec, group: string | undefined): Mounts {
  const filesOf = (name: string) => [
    ...banksOfGroup(spec, name)
      .toSorted()
      .flatMap((bic) => bankFiles.map((end) => `${bic}${end}`)),
    ...[".hex", ".pin"].map((end) => `${delegateKeyOf(name)}${end}`),
    // A swarm's first group must not take the PIN of a shared token from the banks that stay.
    ...(name === defaultGroup ? ["pin"] : []),
  ];
  const part = group !== undefined &&
    hasGroups(spec) && { optional: true, items: filesOf(group).map((key) => ({ key, path: key })) };
  return {
    volumes: [{ name: "keys", secret: { secretName: institutionKeys(swarm), ...part } }],
    volumeMounts: [{ name: "keys", mountPath: mountPath("keys"), readOnly: true }],
  };
}

/** Returns the BICs whose keys a pod of this group mounts. */
function banksOfPod(pod: StoredObject, group: string): readonly string[] {
  if (pod.metadata.labels?.[gatewayGroupLabel] !== group || hasEnded(pod)) return [];
  const keys = arrayAt(pod["spec"], "volumes").find((volume) => textAt(volume, "name") === "keys");
  const files = arrayAt(Object(keys).secret, "items").map((item) => textAt(item, "key"));
  return files.flatMap((file) => /^[A-Z0-9]{11}(?=\.hex$)/.exec(file) ?? []);
}

/** Returns the DNS names of a group's Service. */
export function serviceNames(swarm: string, namespace: string, group: string): readonly string[] {
  const service = gatewayName(swarm, group);
  return [service, `${service}.${namespace}`, `${service}.${namespace}.svc`];
}

/**
 * Returns the certificates of the spec's groups. Each names the banks for which validators and archivers let it act.
 * A bank that leaves stays in it until the last of `pods` that serves the bank has ended. Validators would otherwise
 * refuse that pod's stream of settlements, which its other banks share.
 */
export const groupCertificates = (
  swarm: string,
  namespace: string,
  spec: ValidatorSwarmSpec,
  pods: readonly StoredObject[] = [],
) =>
  (spec.gateway.groups ?? []).map(({ name }) => {
    const banks = new Set([...banksOfGroup(spec, name), ...pods.flatMap((pod) => banksOfPod(pod, name))]);
    return {
      secret: gatewayTlsSecret(swarm, name),
      subject: `CN=${gatewayName(swarm)},OU=${groupUnit(name)},O=${namespace}`,
      names: [...serviceNames(swarm, namespace, name), ...[...banks].sort().map(bankName)],
    };
  });
