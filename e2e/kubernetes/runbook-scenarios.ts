/**
 * The procedures of docs/operations/on-call.md and the runbooks for severe incidents. Each scenario returns its
 * summary.
 */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { bodyOf } from "../../operator/contract/api-server-fixture.ts";
import { pods } from "../../operator/kube/kinds.ts";
import { arrayAt, pathOf, readObject } from "../../operator/kube/object-types-and-accessors.ts";
import { gatewayName, startupAnnotation } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { pollUntil } from "./api-clients-fixture.ts";
import { gatewayAddresses } from "./install.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { startPayments } from "./payment-load.ts";
import { gateway, namespace, swarm } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";
import { isReconciled, listValidatorPods } from "./swarm-watcher.ts";

const seats = 8;
const recoveryTimeoutMs = 240_000;
const formatElapsed = (since: number) => `${((performance.now() - since) / 1_000).toFixed(1)} s`;

export async function testRunbooks({ suite }: ScenarioContext): Promise<string> {
  const status = await runDocCommands("operations/on-call.md#check-settlement", terminalOf(suite));
  await runDocCommands("operations/on-call.md#ask-for-help", terminalOf(suite));
  const output = await runDocCommands("operations/runbooks.md", terminalOf(suite));
  return `${status.split("\n")[1]}; the runbooks' commands print ${output.split("\n").length} lines`;
}

export async function testSeatReplacement({ suite, watcher }: ScenarioContext): Promise<string> {
  const started = performance.now();
  await runDocCommands("operations/on-call.md#replace-a-seat", terminalOf(suite));
  await watcher.waitFor("every seat votes", recoveryTimeoutMs, isReconciled(seats));
  return `a new identity votes and the old one is gone after ${formatElapsed(started)}`;
}

/** The bank that docs/operations/governance.md adds. */
const newBank = { bic: "QSWNNL2AXXX", subject: "CN=payments,O=Another Bank,C=NL" };

/**
 * Adds another bank, which pays. Then replaces a governance key, the operator's and a bank's; everything has to work
 * with the new ones.
 */
export async function testGovernance({ suite, bank, gateways }: ScenarioContext): Promise<string> {
  const started = performance.now();
  // The guide makes a delegate's key, and never replaces the one that this swarm began with.
  const { directory } = terminalOf(suite);
  renameSync(join(directory, "institutions/delegate.hex"), join(directory, "first-delegate.hex"));
  const set = ["-n", namespace, `deployment/${gateway}`];
  const annotations = ["get", ...set, "-o", "jsonpath={.spec.template.metadata.annotations}"];
  const readDigest = async () => JSON.parse(await suite.kubectl(annotations))[startupAnnotation];
  const before = await readDigest();
  await runDocCommands("operations/governance.md", terminalOf(suite));
  // The new bank is the guide's only change for which gateways are replaced.
  const isChanged = async () => (await readDigest()) !== before;
  await pollUntil("the gateways are to serve the new bank", recoveryTimeoutMs, isChanged);
  await suite.kubectl(["rollout", "status", ...set, "--timeout=5m"]);
  // That does not wait for the last old gateway, which would refuse the new bank.
  const ending = [
    "get",
    "pods",
    "-n",
    namespace,
    "-o",
    "jsonpath={.items[?(@.metadata.deletionTimestamp)].metadata.name}",
  ];
  await pollUntil(
    "the old gateways have ended",
    recoveryTimeoutMs,
    async () => !(await suite.kubectl(ending)).includes(gateway),
  );
  bank.clients.set(newBank.bic, await bank.issueClient(newBank.subject));
  using payments = startPayments({ bank, gateways }, newBank.bic);
  await payments.accepted(1);
  await payments.expectSettledOnce({ balances: false });
  const paid = formatElapsed(started);
  await runDocCommands("operations/on-call.md#governance-keys", terminalOf(suite));
  await runDocCommands("operations/on-call.md#the-operators-key", terminalOf(suite));
  await runDocCommands("operations/on-call.md#a-banks-key", terminalOf(suite));
  return `the new bank's payment is settled after ${paid}, three keys are replaced after ${formatElapsed(started)}`;
}

/** Replaces the certificates for clients, and, with a new authority, those between the swarm's pods. */
export async function testCertificateRotation({ suite, bank }: ScenarioContext): Promise<string> {
  const terminal = terminalOf(suite);
  const { certificate, key } = await bank.issueServer();
  for (const [name, text] of Object.entries({ crt: certificate, key }))
    writeFileSync(join(terminal.directory, `gateway.${name}`), text);
  const fetchFingerprints = async () => {
    const listed = bodyOf(await suite.send("GET", pathOf(pods, namespace)));
    const found = arrayAt(listed, "items").flatMap((item) => readObject(pods, item) ?? []);
    return Promise.all(
      found.flatMap((pod) => portAddress(pod, "rpc") ?? portAddress(pod, "clients") ?? []).map(fetchFingerprint),
    );
  };
  const before = new Set(await fetchFingerprints());
  const started = performance.now();
  await runDocCommands("operations/on-call.md#client-facing-certificates", terminal);
  await runDocCommands("operations/on-call.md#certificates", terminal);
  await pollUntil("no pod presents an old certificate", recoveryTimeoutMs, async () =>
    (await fetchFingerprints()).every((each) => !before.has(each)),
  );
  return `every validator and gateway shows a new certificate after ${formatElapsed(started)}`;
}

/** Fingerprint of the certificate that a server presents. */
function fetchFingerprint(address: string): Promise<string> {
  const [host = "", port = ""] = address.split(":");
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const socket = connect({ host, port: Number(port), rejectUnauthorized: false }, () => {
    resolve(socket.getPeerCertificate().fingerprint256);
    socket.destroy();
  });
  socket.on("error", reject);
  return promise;
}

export async function testDisasterRecovery({ suite, cluster, bank }: ScenarioContext): Promise<string> {
  const started = performance.now();
  await runDocCommands("operations/on-call.md#back-up", terminalOf(suite));
  const backedUp = formatElapsed(started);
  // Three of eight seats have more than F power.
  const lost = (await listValidatorPods(suite)).slice(0, 3).map(({ metadata }) => metadata.name);
  for (const kind of ["pvc", "pod"]) await suite.kubectl(["delete", kind, "-n", namespace, "--wait=false", ...lost]);
  const since = performance.now();
  await runDocCommands("operations/on-call.md#disaster-more-than-f-seats-are-lost-for-good", terminalOf(suite));
  const back = formatElapsed(since);
  const gateways = await gatewayAddresses(suite, cluster, gatewayName(`${swarm}-2`));
  using payments = startPayments({ bank, gateways });
  await payments.accepted(60);
  await payments.expectSettledOnce();
  return `backed up in ${backedUp}; a new swarm after ${back}, and ${payments.uetrs.length} payments settled on it`;
}
