/** A quickstart swarm with all that people must renew, and what they do for each section of docs/operations/upkeep.md. */
import assert from "node:assert/strict";
import { createServer } from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { EmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import type { ScreeningRequest } from "../../../gateway/screening/schema.ts";
import type { DeadlineKind } from "../../../lib/service/deadlines.ts";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { type Authority, createAuthority } from "../../../operator/certificates/authority.ts";
import { configMaps, secrets, swarmExports } from "../../../operator/kube/kinds.ts";
import { tlsSecretOf } from "../../../operator/objects/names.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { type Bank, openBank } from "../../../testkit/bank/bank.ts";
import { govern, oneGovernor } from "../../../testkit/swarm/governance.ts";
import { deriveManifest, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { objectsOf } from "../../../testkit/swarm/objects.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { impatientClock, moveClocksTo, shareClock } from "./clocks.ts";

/** The tasks that cannot fall due in this swarm, and the tests of their deadlines. */
export const testedElsewhere = {
  "site-authority": "operator/swarm-metrics.test.ts, because it takes a site with an external authority",
  "webhook-server":
    "gateway/outgoing.slow.test.ts, because the token for the webhooks' Lease would expire at each jump",
} as const;

export type Chore = Exclude<DeadlineKind, keyof typeof testedElsewhere>;

const newAuthority = (subject: string, days: number) =>
  createAuthority({ subject, validMs: days * dayMs, now: Date.now });

async function issue(authority: Authority, subject: string, days: number) {
  const request = { subject, names: ["localhost"], addresses: ["127.0.0.1"], validMs: days * dayMs };
  const { certificate, key } = await authority.issue(request);
  return { cert: certificate, key };
}

/** Starts the swarm at `time`. Stockholm has its own authority and a screening service, and Singapore signs headers. */
export async function startWithChores(directory: string, time: number, defer: (cleanup: () => unknown) => void) {
  const env = await shareClock(join(directory, "clock-shift"));
  await moveClocksTo(time);
  const root = await newAuthority("CN=root", 3_650);
  const ca = root.certificate;
  let bankAuthority = { name: "ca-0", ...(await newAuthority("CN=Stockholm 0", 730)) };
  const callers = {
    payments: await issue(bankAuthority, "CN=payments", 365),
    anna: await issue(bankAuthority, "CN=anna", 300),
  };

  const serverTls = async () => ({ ca, ...(await issue(root, "CN=screening", 280)) });
  const screening = createServer({ ...(await serverTls()), requestCert: true }, async (request, response) => {
    const { subjects } = (await json(request)) as ScreeningRequest;
    const results = subjects.map(({ id }) => ({ id, verdict: "clear" }));
    // Each request then has a handshake, in which an expired certificate would fail.
    response.setHeader("connection", "close").end(JSON.stringify({ listVersion: "1", results }));
  });
  const url = `https://127.0.0.1:${await listenLocally(screening)}/`;
  defer(() => screening.close().closeAllConnections());

  /** The Secrets that people supply, with the lifetimes of their certificates in days. */
  const checkpoints = tlsSecretOf("quickstart", "checkpoint");
  const supplied = { "gateway-server": 398, screening: 330, books: 365, [checkpoints]: 450 };
  async function secretOf(name: string) {
    const { cert, key } = await issue(root, `CN=${name}`, supplied[name]!);
    // Nothing listens there: an export reports its deadlines whether or not it reaches its sink.
    return { "tls.crt": cert, "tls.key": key, "ca.crt": ca, uri: "postgres://127.0.0.1:1/books" };
  }
  const outgoingAuthority = async () => ({ data: { "ca.crt": (await newAuthority("CN=outgoing", 800)).certificate } });
  async function prepare(cluster: EmbeddedCluster): Promise<void> {
    const objects = objectsOf(cluster);
    for (const name of Object.keys(supplied)) await objects.createSecret(name, await secretOf(name));
    await objects.create(configMaps, "outgoing", await outgoingAuthority());
  }

  const screened = { bic: stockholm, screening: { url, secretName: "screening" } };
  const checked = () => ({ checkedUntil: utcDayOf(Date.now() + 425 * dayMs) });
  const manifest = deriveManifest("quickstart", {
    genesis: { governance: oneGovernor, controls: { delaySeconds: 1 } },
    gateway: { tls: { secretName: "gateway-server" }, institutions: [screened], schemeReleases: checked() },
    outgoing: { trustedAuthorities: [{ configMapName: "outgoing" }] },
  });
  manifest.spec.genesis.institutions.find(({ bic }: { bic: string }) => bic === stockholm).access = {
    authorities: [{ name: bankAuthority.name, certificate: bankAuthority.certificate }],
    principals: [
      { name: "payments", roles: ["read", "pay"], subjects: ["CN=payments"] },
      { name: "anna", roles: ["read"], subjects: ["CN=anna"] },
    ],
  };
  const swarm = await startSwarm(manifest, {}, { directory, env, prepare, reportClock: impatientClock });
  defer(swarm.close);
  const spec = { swarm: swarm.name, postgres: {}, credentialsSecret: "books" };
  await swarm.objects.create(swarmExports, "books", { spec });

  const renewSecret = (name: string) => async () =>
    swarm.objects.patch(secrets, name, { stringData: await secretOf(name) });
  async function renewCaller(name: keyof typeof callers, days: number): Promise<void> {
    callers[name] = await issue(bankAuthority, `CN=${name}`, days);
  }
  const chores = {
    "gateway-certificate": renewSecret("gateway-server"),
    "swarm-certificate": renewSecret(checkpoints),
    "outgoing-authority": async () => swarm.objects.patch(configMaps, "outgoing", await outgoingAuthority()),
    "export-certificate": renewSecret("books"),
    "scheme-rules": () => swarm.patchSpec({ gateway: { schemeReleases: checked() } }),
    async "bank-authority"() {
      const former = bankAuthority.name;
      assert.equal(former, "ca-0", "the second authority outlasts the run");
      bankAuthority = { name: "ca-1", ...(await newAuthority("CN=Stockholm 1", 1_000)) };
      const { name, certificate } = bankAuthority;
      await govern(swarm, { kind: "grant-access", bic: stockholm, authorities: [{ name, certificate }] });
      await Promise.all([renewCaller("payments", 365), renewCaller("anna", 300)]);
      await govern(swarm, { kind: "revoke-access", bic: stockholm, names: [former] });
    },
    "bank-system": () => renewCaller("payments", 365),
    "bank-person": () => renewCaller("anna", 300),
    async "header-signer"() {
      const signedHeaders = { form: "ExclusiveECDSA", certificates: [(await issue(root, "CN=signer", 730)).cert] };
      await swarm.patchSpec({ gateway: { institutions: [screened, { bic: singapore, signedHeaders }] } });
    },
    "screening-client": renewSecret("screening"),
    "screening-server": async () => screening.setSecureContext(await serverTls()),
  } satisfies Record<Exclude<Chore, "trust-anchor">, () => Promise<unknown>>;
  // Added after the founding, so that a new signer needs no order on the chain.
  await chores["header-signer"]();

  /** Opens new connections, so that each call checks the certificates of both ends as they are now. */
  const callAs = (name: keyof typeof callers): Bank =>
    openBank({ bic: stockholm, tls: { ca, ...callers[name] }, gateways: () => swarm.gateways().map(({ url }) => url) });
  return { swarm, chores, callAs, renewCaller };
}
