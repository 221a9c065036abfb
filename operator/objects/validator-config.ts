/**
 * Builds the configuration file of one validator (validator/config.ts, docs/reference/configuration.md), in a ConfigMap named
 * after its identity.
 */

import { hash } from "node:crypto";
import { tryParseJson } from "../../lib/json.ts";
import { parameterTable } from "../../protocol/consensus/parameters.ts";
import { auditorKeyOf } from "../api/auditor-key.ts";
import { parseStored } from "../api/common.ts";
import { parametersOf } from "../api/spec/consensus.ts";
import { region as regionSchema } from "../api/spec/regions.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { isRecord, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { IdentityLabels } from "../plan/observed-state-types.ts";
import { annotated, ownedMetadata } from "./metadata.ts";
import { relativePath, tlsFilesOf, wrappingKeyFile } from "./mounts.ts";
import { archiverSubjects, configAnnotation, identityLabels, operatorSubject, regionAnnotation } from "./names.ts";
import type { Platform } from "./platform-interface.ts";
import { remoteSeats, type SiteDirectory } from "./seat-endpoints.ts";
import { clientSubjects } from "./validator-list.ts";

export interface ConfigInput {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly identity: IdentityLabels;
  readonly region: string;
  /** The chain's genesis document, whose parameters need not be repeated; undefined before it is written. */
  readonly genesis: Uint8Array | undefined;
  /** Every identity that has a volume. An identity knows and dials those that existed before it started. */
  readonly others: readonly IdentityLabels[];
  readonly directory?: SiteDirectory | undefined;
  /** That of a seat on trial. Default: the spec's. */
  readonly logLevel?: string | undefined;
}

/**
 * Names the parts of a configuration that a running validator follows: other sites' addresses, and the log level. It is
 * rewritten when they change.
 */
export function liveSettingsDigest(input: Pick<ConfigInput, "swarm" | "spec" | "directory" | "logLevel">): string {
  const peers = remoteSeats(input.swarm.metadata.name, input.directory).map(({ seat, p2p }) => [seat, p2p]);
  return hash("sha256", JSON.stringify([peers, input.logLevel ?? input.spec.monitoring.logLevel])).slice(0, 16);
}

export function configObject(input: ConfigInput, platform: Platform): KubeObject {
  const { swarm, spec, identity, region } = input;
  const { name } = swarm.metadata;
  return buildManifest("ConfigMap", {
    metadata: annotated(ownedMetadata(swarm, identity.name, identityLabels(name, identity)), {
      [regionAnnotation]: JSON.stringify(spec.regions.find((each) => each.name === region) ?? null),
      [configAnnotation]: liveSettingsDigest(input),
    }),
    data: { "config.json": `${JSON.stringify(validatorConfig(input, platform), undefined, 2)}\n` },
  });
}

/**
 * Adds the region that this configuration was made for, if the spec has removed it, because its seats are removed one
 * by one.
 */
export function withFormerRegion(spec: ValidatorSwarmSpec, region: string, config: StoredObject | undefined) {
  if (spec.regions.some(({ name }) => name === region)) return spec;
  const former = parseStored(regionSchema, tryParseJson(config?.metadata.annotations?.[regionAnnotation] ?? "null"));
  return former.success ? { ...spec, regions: [...spec.regions, former.data] } : spec;
}

function validatorConfig(
  { swarm, spec, identity, region, genesis, others, directory, logLevel = spec.monitoring.logLevel }: ConfigInput,
  platform: Platform,
): object {
  const ports = platform.portsOf(identity.name, spec.exposure.port);
  const { name, namespace = "" } = swarm.metadata;
  const addressOf = (to: string) =>
    platform.peerAddress(identity.name, { identity: to, swarm: name, namespace }, spec.exposure.port);
  // A seat is dialled at the addresses of all its identities; the key decides which of them is the member.
  // That includes the own seat: its holder was configured before this identity existed, and cannot dial it.
  const addresses = new Map<string, string[]>();
  const add = (peer: string, address: string) => addresses.set(peer, [...(addresses.get(peer) ?? []), address]);
  for (const other of others) {
    if (other.name === identity.name) continue;
    const address = addressOf(other.name);
    add(other.seat, address);
    add(other.name, address);
  }
  // A new validator knows only the addresses in genesis until it has reached a member.
  for (const { seat, p2p } of remoteSeats(name, directory)) for (const address of p2p) add(seat, address);
  // libp2p binds an IPv6 address for IPv6 alone.
  const bound = platform.bindAddress === "::" ? ["/ip4/0.0.0.0", "/ip6/::"] : [`/ip4/${platform.bindAddress}`];
  // Rolling parameters are overrides: without one, the chain's value applies.
  const began = genesis && tryParseJson(new TextDecoder().decode(genesis));
  const wanted = parametersOf(spec.consensus);
  const chain = isRecord(began) && isRecord(began["parameters"]) ? began["parameters"] : wanted;
  const own = parameterTable
    .filter(({ scope, name }) => scope === "local" || (scope === "rolling" && chain[name] !== wanted[name]))
    .map((row) => row.name);
  return {
    seat: identity.seat,
    chainName: textAt(began, "chainName") || (spec.site?.chainName ?? name),
    site: name,
    region,
    dataDir: relativePath("data"),
    wrappingKeyFile,
    p2p: {
      listen: bound.map((host) => `${host}/tcp/${ports.p2p}`),
      gossip: spec.consensus.advanced.gossip,
    },
    peers: [...addresses].map(([seat, list]) => ({ seat, addresses: list })),
    rpc: {
      host: platform.bindAddress,
      port: ports.rpc,
      ...(platform.tlsSecret(name) === undefined ? {} : { tls: rpcTls(name, namespace, spec) }),
    },
    metrics: { host: platform.bindAddress, port: ports.metrics },
    paymentsPerDay: spec.capacity.paymentsPerDay,
    log: { level: logLevel },
    // Only a version after the first can be rehearsed.
    ...(spec.protocolVersion > 1 ? { rehearseProtocol: spec.protocolVersion } : {}),
    ...auditOf(spec, platform),
    ...(spec.archive && { archived: true }),
    parameters: Object.fromEntries(own.map((parameter) => [parameter, wanted[parameter]])),
  };
}

function auditOf(spec: ValidatorSwarmSpec, platform: Platform) {
  const { audit } = spec;
  const auditorKey = auditorKeyOf(spec, platform.auditorKey);
  if (!audit && auditorKey === undefined) return {};
  return { audit: { auditorKey, ...(audit && { bytes: audit.gigabytes * 1e9 }) } };
}

function rpcTls(swarm: string, namespace: string, spec: ValidatorSwarmSpec) {
  const { ca, cert, key } = tlsFilesOf("tls");
  return {
    cert,
    key,
    ca,
    operators: [operatorSubject],
    // Both are always listed, so that a second destination restarts no validator.
    archivers: archiverSubjects(swarm, namespace),
    ...clientSubjects(swarm, namespace, spec),
  };
}
