/** Runs one site in a folder of its own: a cluster, an operator with its own authority, seats, a gateway and an archive. */

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { applyManifest } from "../../cli/client/apply-manifest.ts";
import { getObject } from "../../cli/cluster/api-reads.ts";
import type { ApiAccess } from "../../cli/cluster/select-api-server.ts";
import { awaitCard, joinChain } from "../../cli/sites/site-steps.ts";
import type { Ed25519Signer } from "../../lib/keys/ed25519.ts";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import type { TlsPems } from "../../lib/service/tls-files.ts";
import { seatPrefix } from "../../operator/api/rules/seat-name-format.ts";
import { readStatus, type ValidatorSwarmStatus } from "../../operator/api/status.ts";
import { parseValidatorSwarm, type ValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import type { IssuedCertificate } from "../../operator/certificates/authority.ts";
import { loadAuthority } from "../../operator/certificates/swarm-certificates.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { gatewayName, tlsSubjectOf } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { signCard } from "../../operator/sites/card.ts";
import type { JoinRequest } from "../../operator/sites/join.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { Card } from "../../protocol/ledger/state/governance/site-card.ts";
import { type EmbeddedCluster, type EmbeddedClusterOptions, openEmbeddedCluster } from "../embedded-cluster.ts";
import { openSwarmView, type SwarmObserver } from "../live-swarm-state.ts";
import { authoritySecret } from "../operator.ts";
import { waitUntilReady } from "../wait-for-swarm-ready.ts";
import { type SeatPorts, seatPorts, startSeatBalancer } from "./seat-balancer.ts";
import { ensureTrialClient } from "./trial-client.ts";

export interface SiteOptions extends Omit<EmbeddedClusterOptions, "secured"> {
  /** A ValidatorSwarm. `spec.site`, if present, gets the folder's owner key, and the seats get their addresses. */
  readonly manifest: {
    readonly metadata: { readonly name: string };
    readonly spec: {
      readonly regions: readonly { readonly name: string }[];
      readonly site?: object | undefined;
      readonly exposure?: object;
      readonly genesis?: { readonly institutions?: readonly { readonly bic: string; readonly access?: unknown }[] };
      readonly [field: string]: unknown;
    };
  };
  /** Creates what the swarm needs, such as Secrets, before its manifest is applied. */
  readonly prepare?: (cluster: EmbeddedCluster) => Promise<unknown>;
  /** Acts for the banks that have no `access`, unless the swarm's Secret has one already. Default: a new one. */
  readonly trialClient?: IssuedCertificate;
  /** Issues the certificate of a bank that has `access`, for its first subject. Default: the site's authority does. */
  readonly issueToBank?: (subject: string) => Promise<Pick<TlsPems, "cert" | "key">>;
  /** Returns the address to publish, such as a proxy's in front of the seat's ports. Default: those ports. */
  readonly announce?: (
    seat: string,
    ports: SeatPorts,
    cluster: EmbeddedCluster,
  ) => { host: string; port: number; rpcPort: number };
}

type SwarmSettings = Pick<
  SiteOptions,
  "manifest" | "prepare" | "announce" | "portBase" | "trialClient" | "issueToBank"
>;

/** Its functions reject with a message for the user. It is also an `ApiAccess` for the functions behind commands. */
export interface DevnetSite extends ApiAccess, Pick<EmbeddedCluster, "directory" | "failed" | "close"> {
  readonly cluster: EmbeddedCluster;
  /** Its seed is in `owner.hex`. */
  readonly owner: Ed25519Signer;
  /** Returns the ports of a seat's load balancer on 127.0.0.1. */
  readonly seatPorts: (seat: string) => SeatPorts;
  readonly status: () => Promise<ValidatorSwarmStatus | undefined>;
  readonly card: () => Promise<Card>;
  /** Takes the text of a genesis, or an invitation. */
  readonly join: (request: string | JoinRequest) => Promise<void>;
  /** Resolves when its seats vote and its gateways take payments. */
  readonly ready: () => Promise<void>;
  /** Returns the first gateway's URL with a bank's credentials, which are also in the folder `tls/BIC`. */
  readonly gateway: (bank?: number) => { readonly bic: string; readonly url: string; readonly tls: TlsPems };
  /** Issues a client certificate of the site's authority. `subject`: RFC 4514. */
  readonly issue: (subject: string) => Promise<TlsPems>;
  /** Follows the site's validators until the result is closed. */
  readonly observe: (consoleUrl?: string) => SwarmObserver;
}

/** Seats of each region that get an address. */
const seatsPerRegion = 4;
const stepTimeoutMs = 120_000;
const validMs = 90 * 86_400_000;

/** Starts the site, or continues it from its folder, and applies its manifest. It uses fewer than 200 ports. */
export async function startSite(options: SiteOptions): Promise<DevnetSite> {
  const fixedPorts = {
    [`${gatewayName(options.manifest.metadata.name)} clients`]: options.portBase,
    ...options.fixedPorts,
  };
  const opened = await openEmbeddedCluster({ direct: true, ...options, fixedPorts, secured: true });
  if (opened.kind === "failed") throw new Error(opened.reason);
  const closing = new AbortController();
  async function close(): Promise<void> {
    closing.abort();
    await cluster.close();
  }
  const { cluster } = opened;
  try {
    return { ...(await openSite(cluster, options, closing.signal)), close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Applies one more manifest in a running cluster. Closing the result leaves the cluster and the swarm running. */
export async function addSwarm(cluster: EmbeddedCluster, options: SwarmSettings): Promise<DevnetSite> {
  const closing = new AbortController();
  return { ...(await openSite(cluster, options, closing.signal)), close: async () => closing.abort() };
}

async function openSite(
  cluster: EmbeddedCluster,
  options: SwarmSettings,
  signal: AbortSignal,
): Promise<Omit<DevnetSite, "close">> {
  const { directory, namespace, failed } = cluster;
  const { name } = options.manifest.metadata;
  const at = { api: cluster.api("devnet"), namespace, name, isDevnet: true };
  const owner = openOwnerKey(join(directory, "owner.hex"));
  const authority = await loadAuthority({
    ...at,
    clock: systemClock,
    signal,
    secret: { namespace, name: authoritySecret },
  });
  if (typeof authority === "string") throw new Error(authority);
  const issue = async (subject: string) => {
    const { certificate, key } = await authority.issue({ subject: subject.split(",").reverse().join(","), validMs });
    return { ca: authority.certificate, cert: certificate, key };
  };
  await options.prepare?.(cluster);
  const isTrial = options.manifest.spec.genesis?.institutions?.some(({ access }) => !access);
  const trial = isTrial ? await ensureTrialClient(at, signal, options.trialClient) : undefined;
  const swarm = await applySite(cluster, options, owner, signal);
  const own = tlsSubjectOf(name, namespace, "gateway");
  const clients = await Promise.all(
    swarm.spec.genesis.institutions.map(async ({ bic, access }) => {
      const subject = access?.principals?.[0]?.subjects?.[0] ?? `CN=${bic}`;
      const client =
        trial && !access ? { cert: trial.certificate, key: trial.key } : await (options.issueToBank ?? issue)(subject);
      return { bic, tls: { ...client, ca: authority.certificate } };
    }),
  );
  for (const { bic, tls } of clients) saveCredentials(join(directory, "tls", bic), tls);
  const nodeOptions = { ...(await issue(own)), servername: "localhost" };
  const observe = (console = "") =>
    openSwarmView({
      ...at,
      swarm,
      directory,
      console,
      secured: true,
      dial: (pod) => ({ url: `https://${portAddress(pod, "rpc")}`, nodeOptions }),
    });
  return {
    ...{ ...at, cluster, directory, failed, owner, issue, observe },
    seatPorts: (seat) => seatPorts(cluster, seat),
    gateway: (bank = 0) => ({ ...clients[bank]!, url: `https://localhost:${options.portBase}` }),
    async status() {
      const got = await getObject(at, validatorSwarms, name, `swarm ${name}`);
      const read = got.kind === "failed" ? undefined : readStatus(got.object["status"]);
      return read?.kind === "ok" ? read.status : undefined;
    },
    async card() {
      const got = await awaitCard(at, name, stepTimeoutMs);
      if (got.kind === "failed") throw new Error(got.reason);
      return signCard(got.card, owner.sign, Date.now());
    },
    async join(request) {
      const joined = await joinChain(
        at,
        name,
        typeof request === "string" ? { genesis: request } : request,
        stepTimeoutMs,
      );
      if (joined.kind === "failed") throw new Error(joined.reason);
    },
    async ready() {
      const observer = observe();
      const outcome = await waitUntilReady(observer, () => {}, signal).finally(observer.close);
      if (outcome.kind === "failed") throw new Error(`${name}: ${outcome.reason}\nLogs: ${observer.view.layout.logs}`);
    },
  };
}

async function applySite(
  cluster: EmbeddedCluster,
  options: SwarmSettings,
  owner: Ed25519Signer,
  signal: AbortSignal,
): Promise<ValidatorSwarm> {
  const { manifest, announce: addressOf = (_, { p2p, rpc }) => ({ host: "127.0.0.1", port: p2p, rpcPort: rpc }) } =
    options;
  const { metadata, spec } = manifest;
  const seats = (spec.site ? spec.regions : []).flatMap(({ name }) =>
    Array.from({ length: seatsPerRegion }, (_, n) => `${seatPrefix(metadata.name)}${name}-${n}`),
  );
  await startSeatBalancer(cluster, seats, signal);
  const announce = seats.map((seat) => ({ seat, ...addressOf(seat, seatPorts(cluster, seat), cluster) }));
  const site = spec.site && { ...spec.site, owner: toHex(owner.publicKey) };
  const exposure = spec.site ? { ...spec.exposure, announce } : spec.exposure;
  const text = JSON.stringify({ ...manifest, spec: { ...spec, site, exposure } });
  const parsed = parseValidatorSwarm(text);
  if (parsed.kind === "invalid")
    throw new Error(parsed.problems.map(({ field, message }) => `${field}: ${message}`).join(" "));
  const applied = await applyManifest(cluster.api("devnet"), cluster.namespace, metadata.name, text, signal);
  if (applied.kind === "refused") throw new Error(applied.problems.join(" "));
  return parsed.swarm;
}

function openOwnerKey(file: string): Ed25519Signer {
  if (!existsSync(file)) writeFileSync(file, `${toHex(randomBytes(32))}\n`, { mode: 0o600, flush: true });
  return keyFileSigner(readFileSync(file, "utf8").trim());
}

/** Writes PEM files, and returns their paths. */
export function saveCredentials(folder: string, texts: TlsPems) {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const files = { ca: join(folder, "ca.crt"), cert: join(folder, "tls.crt"), key: join(folder, "tls.key") };
  for (const part of ["ca", "cert", "key"] as const) writeFileSync(files[part], texts[part], { mode: 0o600 });
  return files;
}
