/**
 * One site as the operator would run it: a real validator, and real gateways and archivers with the configurations,
 * certificates and Secrets of their pods, on a real object store. Only the addresses differ. All ends with the test.
 */
import assert from "node:assert/strict";
import { randomBytes, X509Certificate } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { startArchiver } from "../../../archive/archiver/archiver.ts";
import { BANKS, bankSeed } from "../../../gateway/testing/directory-fixture.ts";
import { catchUp, principal, serveGateway, WEBHOOK_SECRET } from "../../../gateway/testing/harness.ts";
import { type Authority, type Issued, issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { spec as specSchema, type ValidatorSwarmSpec } from "../../../operator/api/spec/spec.ts";
import { desiredCertificates } from "../../../operator/certificates/swarm-certificates.ts";
import { clusterPlatform } from "../../../operator/cluster/platform.ts";
import { firstControls } from "../../../operator/first-controls.ts";
import { institutionKeys, tlsSubjectOf, wrappingKeySecret } from "../../../operator/objects/names.ts";
import type { Platform } from "../../../operator/objects/platform-interface.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { bankRoles } from "../../../protocol/ledger/state/institutions/access.ts";
import type { SomeControls } from "../../../protocol/ledger/state/institutions/controls.ts";
import { subjectEntry } from "../../../protocol/ledger/state/membership/site.ts";
import { type ObjectStoreServer, startObjectStore } from "../../../testkit/servers/s3.ts";
import { SteppedSwarm } from "../../../testkit/virtual-time/stepped-swarm.ts";
import type { ValidatorServices } from "../../../validator/driver/service-interfaces.ts";
import { startTlsServer } from "../../../validator/rpc/testing/servers.ts";
import { allObjects, gatewaysAndArchivers, mountPod, namespace, type Pod, podsIn } from "./pods.ts";
import { buckets, editorsSecret, lock, lockedBuckets, newYork, swarmName, swarmSpec } from "./resources.ts";
import { startServices } from "./services.ts";

/** RFC 4514 writes the most specific part of a subject first, and a certificate stores it last. */
export const issue = (authority: Authority, subject: string, names?: readonly string[]): Promise<Issued> =>
  issueCertificate(authority, subject.split(",").reverse().join(","), names);

const tlsFiles = ({ cert, key }: Issued, ca: Issued) => ({ "tls.crt": cert, "tls.key": key, "ca.crt": ca.cert });

/** Every bank has one principal for each role, named after it. */
export const subjectOf = (role: string, bic: string): string => principal(role, [], bic).subjects[0]!;
/** The other site has copied the subject of this one's gateways. */
export const otherSitesSubject = tlsSubjectOf(swarmName, namespace, "gateway");

async function startStore(): Promise<ObjectStoreServer> {
  const store = await startObjectStore(temporaryFolder(), await findFreePort());
  onTestFinished(store.close);
  for (const name of buckets) await store.createBucket(name, lockedBuckets.includes(name));
  return store;
}

async function makeAuthorities() {
  const named = (name: string) => makeAuthority(`CN=${name}`);
  return {
    swarm: await named("swarm"),
    screening: await named("screening"),
    editor: await named("editor"),
    otherSite: await named("other-site"),
    banks: new Map<string, Authority>(await Promise.all(BANKS.map(async (bic) => [bic, await named(bic)] as const))),
  };
}
type Authorities = Awaited<ReturnType<typeof makeAuthorities>>;

async function makeSecrets(spec: ValidatorSwarmSpec, authorities: Authorities, { credentials }: ObjectStoreServer) {
  const { swarm, screening, editor } = authorities;
  const keys = BANKS.flatMap((bic) => [
    [`${bic}.hex`, bankSeed(bic).toString("hex")],
    [`${bic}.webhook`, WEBHOOK_SECRET],
  ]);
  const secrets = new Map<string, Readonly<Record<string, string>>>([
    [institutionKeys(swarmName), Object.fromEntries(keys)],
    [wrappingKeySecret(swarmName), { "wrapping.key": randomBytes(32).toString("hex") }],
    ["store", { ...credentials }],
    ["screening", tlsFiles(await issue(screening, "CN=client"), screening)],
    ["retail-agent", { "agent.key": randomBytes(32).toString("hex") }],
    ["books-ca", { "ca.crt": swarm.cert }],
    [editorsSecret, { ...tlsFiles(await issue(editor, "CN=editor"), editor), ...credentials }],
  ]);
  for (const { secret, subject } of desiredCertificates(swarmName, namespace, spec))
    secrets.set(secret, tlsFiles(await issue(swarm, subject), swarm));
  return secrets;
}

/** The banks begin with the controls that the spec gives them, and a lock. */
function startChain(spec: ValidatorSwarmSpec, authorities: Authorities, time: number, more: SomeControls) {
  const controlsOf = (bic: string) => ({ ...firstControls(spec, bic), lock, ...more });
  const accessOf = (bic: string) => ({
    authorities: [{ name: "authority", certificate: authorities.banks.get(bic)!.cert }],
    principals: bankRoles.map((role) => principal(role, [role], bic)),
  });
  const byBank = <Value>(of: (bic: string) => Value) => Object.fromEntries(BANKS.map((bic) => [bic, of(bic)]));
  return SteppedSwarm.start({ time, access: byBank(accessOf), controls: byBank(controlsOf) });
}

/** Each message gets a block at once. The chain has another site, which serves New York. */
function servicesOf({ validator }: SteppedSwarm, otherSite: Authority): ValidatorServices {
  const authorities = [new X509Certificate(otherSite.cert).raw.toString("base64")];
  const roles = ["server", "gateway", "archiver", "agent", "operator"] as const;
  const subjects = roles.map((role) => subjectEntry(role, otherSitesSubject));
  const profile = { endpoints: [], authorities, subjects, protocolVersion: 1 };
  const sites = [{ name: "other", regions: [], institutions: [newYork], profile }];
  const { services } = validator;
  return {
    ...services,
    sites: () => sites,
    submit: (...args) => validator.settleAlone(() => services.submit(...args)),
  };
}

async function localPlatform(validatorUrl: () => string): Promise<Platform> {
  const archivers = new Map([
    ["main", await findFreePort()],
    ["eu-zone", await findFreePort()],
  ]);
  return {
    ...clusterPlatform("validator-swarm:1", "operators"),
    bindAddress: "127.0.0.1",
    rpcUrl: validatorUrl,
    gatewayPorts: () => ({ clients: 0, grpc: 0, metrics: 0 }),
    ...(await findFreePort().then((port) => ({ writerAddress: () => ({ port, url: `https://127.0.0.1:${port}` }) }))),
    archiverAddress({ identity }) {
      const port = archivers.get(identity) ?? 0;
      return { port, healthPort: 0, url: `https://127.0.0.1:${port}` };
    },
  };
}

export interface SiteOptions {
  /** Time of genesis, ms since the Unix epoch. Default: now. */
  readonly time?: number;
  /** Replaces first controls of every bank. */
  readonly controls?: SomeControls;
  /** Default: one of its own. */
  readonly store?: ObjectStoreServer;
}

export type Site = Awaited<ReturnType<typeof startSite>>;

export async function startSite({ time = Date.now(), controls = {}, ...options }: SiteOptions = {}) {
  const folder = temporaryFolder();
  const store = options.store ?? (await startStore());
  const authorities = await makeAuthorities();
  const servers = [issue(authorities.screening, "CN=service"), issue(authorities.editor, "CN=service")] as const;
  const services = await startServices(...(await Promise.all(servers)));
  const addresses = { ...services.addresses, store: store.endpoint };
  const spec = specSchema.parse(swarmSpec(addresses));
  const secrets = await makeSecrets(spec, authorities, store);
  const swarm = await startChain(spec, authorities, time, controls);
  onTestFinished(() => swarm.close());
  const { validator } = swarm;
  const chain = { seat: validator.services.status().seat, genesis: canonicalJson(validator.chain.genesis) };
  let validatorUrl = "";
  const platform = await localPlatform(() => validatorUrl);
  const mount = (pod: Pod) => mountPod(pod, mkdtempSync(join(folder, "pod-")), join(folder, "claims"), secrets);

  /** Returns the certificate that a pod presents to validators. */
  function identityOf({ volumes }: Pod): Issued {
    const files = secrets.get(Object(volumes["/var/lib/swarm/tls"]).secret.secretName)!;
    return { cert: files["tls.crt"]!, key: files["tls.key"]! };
  }
  const validatorPod = podsIn(allObjects(spec, chain, platform))[0]!;
  const roles = JSON.parse(validatorPod.config).rpc.tls;
  const served = servicesOf(swarm, authorities.otherSite);
  const server = await startTlsServer(served, identityOf(validatorPod), authorities.swarm.cert, roles);
  onTestFinished(server.rpc.close);
  validatorUrl = server.url;

  /** The variables hold for the whole process, until another pod starts. */
  function enter(pod: Pod) {
    const mounted = mount(pod);
    vi.unstubAllEnvs();
    for (const [name, value] of Object.entries(mounted?.env ?? {})) vi.stubEnv(name, value);
    return mounted?.config;
  }
  onTestFinished(() => void vi.unstubAllEnvs());

  /** Resolves once it has caught up; with undefined if it does not start. */
  async function runGateway(pod: Pod, now?: () => number) {
    const config = enter(pod);
    // Without a cluster there is no Lease, so the gateway sends the webhooks itself.
    const alone = { ...config, webhookLease: undefined, dataDir: mkdtempSync(join(folder, "data-")) };
    const gateway = config && (await serveGateway(alone, now).catch(() => undefined));
    if (!gateway) return undefined;
    await catchUp(gateway.gateway, swarm);
    return { ...gateway, [Symbol.asyncDispose]: gateway.close } as Awaited<ReturnType<typeof serveGateway>> &
      AsyncDisposable;
  }

  /** Resolves once each has done a round, or has failed to. */
  async function runArchivers(pods: readonly Pod[]) {
    const running = new Map<string, Awaited<ReturnType<typeof startArchiver>>>();
    const failures: string[] = [];
    const note = (error: Error) => void failures.push(error.message);
    for (const config of pods.map(enter)) {
      const archiver = config && (await startArchiver(config).catch(note));
      if (!archiver) continue;
      running.set(config.zone, archiver);
      await archiver.sync().catch(note);
    }
    return {
      failures,
      /** `zone`: "" for the main one. */
      urlOf: (zone: string) => `https://127.0.0.1:${running.get(zone)?.port}`,
      async [Symbol.asyncDispose]() {
        await Promise.all(running.values().map(({ stop }) => stop()));
        vi.unstubAllEnvs();
      },
    };
  }

  return {
    ...{ ...services, addresses, store, authorities, spec, swarm, chain, platform, validatorUrl },
    ...{ mount, identityOf, runGateway, runArchivers },
    /** Returns the pods that run a program for a spec. */
    podsOf: (program: "gateway" | "archiver", of = spec) =>
      podsIn(gatewaysAndArchivers(of, chain, platform)).filter((pod) => pod.program === program),
    bankCertificate: (role: string, bic: string) =>
      issue(authorities.banks.get(bic) ?? assert.fail(bic), subjectOf(role, bic)),
    /** By bank, the balances of its accounts. */
    balances: () => BANKS.map((_, bank) => validator.services.accounts(bank).accounts.map(({ balance }) => balance)),
  };
}
