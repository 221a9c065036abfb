/** The procedures of docs/operations/on-call.md and the runbooks for severe incidents. Each resolves with its figures. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { pods } from "../../operator/kube/kinds.ts";
import { arrayAt, pathOf, readObject } from "../../operator/kube/objects.ts";
import { gatewayName } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { bodyOf, reached } from "../api/suite.ts";
import { follow } from "../pages.ts";
import { gateway, namespace, swarm } from "./bank.ts";
import { gatewayAddresses } from "./install.ts";
import { type Payments, startPayments } from "./payments.ts";
import type { Scene } from "./scene.ts";
import { isWhole, validatorsOf } from "./swarm.ts";
import { terminalOf } from "./terminal.ts";

const seats = 8;
const wholeMs = 240_000;
const seconds = (since: number) => `${((performance.now() - since) / 1_000).toFixed(1)} s`;

export async function runbooks({ suite }: Scene): Promise<string> {
  const status = await follow("operations/on-call.md#does-money-settle", terminalOf(suite));
  const looked = await follow("operations/runbooks.md", terminalOf(suite));
  return `${status.split("\n")[1]}; the runbooks' commands print ${looked.split("\n").length} lines`;
}

export async function replacement({ suite, followed }: Scene): Promise<string> {
  const started = performance.now();
  await follow("operations/on-call.md#replace-a-seat", terminalOf(suite));
  await followed.reached("every seat votes", wholeMs, isWhole(seats));
  return `a new identity votes and the old one is gone after ${seconds(started)}`;
}

/** The bank that docs/operations/governance.md adds. */
const newcomer = { bic: "QSWNNL2AXXX", subject: "CN=payments,O=Another Bank,C=NL" };

/**
 * Adds another bank, which pays. Then replaces a governance key, the operator's and a bank's; everything has to work
 * with the new ones.
 */
export async function governance({ suite, bank, gateways, ca }: Scene): Promise<string> {
  const started = performance.now();
  await follow("operations/governance.md", terminalOf(suite));
  const set = ["-n", namespace, `statefulset/${gateway}`];
  const served = ["get", ...set, "-o", "jsonpath={.spec.template.metadata.annotations}"];
  await reached("the gateways are to serve the new bank", wholeMs, async () =>
    (await suite.kubectl(served)).includes("institutions"),
  );
  await suite.kubectl(["rollout", "status", ...set, "--timeout=5m"]);
  const client = await bank.issueClient(newcomer.subject);
  const payments = startPayments({ gateways, ca, client, from: newcomer.bic, everyMs: 1_000, paymentsPerFile: 1 });
  try {
    await reached("its file is taken", wholeMs, () => payments.accepted() > 0);
    await payments.settled();
  } finally {
    await payments.stop();
  }
  const paid = seconds(started);
  await follow("operations/on-call.md#keys-that-govern", terminalOf(suite));
  await follow("operations/on-call.md#the-operators-key", terminalOf(suite));
  await follow("operations/on-call.md#a-banks-key", terminalOf(suite));
  return `the new bank's payment is settled after ${paid}, three keys are replaced after ${seconds(started)}`;
}

/** Replaces the certificates for clients, and, with a new authority, those between the swarm's pods. */
export async function certificates({ suite, bank }: Scene): Promise<string> {
  const terminal = terminalOf(suite);
  const { certificate, key } = await bank.issueServer();
  for (const [name, text] of Object.entries({ crt: certificate, key }))
    writeFileSync(join(terminal.directory, `gateway.${name}`), text);
  const shown = async () => {
    const listed = bodyOf(await suite.send("GET", pathOf(pods, namespace)));
    const found = arrayAt(listed, "items").flatMap((item) => readObject(pods, item) ?? []);
    return Promise.all(
      found.flatMap((pod) => portAddress(pod, "rpc") ?? portAddress(pod, "clients") ?? []).map(shownAt),
    );
  };
  const before = new Set(await shown());
  const started = performance.now();
  await follow("operations/on-call.md#certificates-towards-clients", terminal);
  await follow("operations/on-call.md#certificates", terminal);
  await reached("nobody shows an old certificate", wholeMs, async () =>
    (await shown()).every((each) => !before.has(each)),
  );
  return `every validator and gateway shows a new certificate after ${seconds(started)}`;
}

/** Fingerprint of the certificate that a server presents. */
function shownAt(address: string): Promise<string> {
  const [host = "", port = ""] = address.split(":");
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const socket = connect({ host, port: Number(port), rejectUnauthorized: false }, () => {
    resolve(socket.getPeerCertificate().fingerprint256);
    socket.destroy();
  });
  socket.on("error", reject);
  return promise;
}

/** `pay` starts sending files to gateways. */
export async function disaster(
  { suite, cluster }: Scene,
  pay: (gateways: readonly string[]) => Payments,
): Promise<string> {
  const started = performance.now();
  await follow("operations/on-call.md#back-up", terminalOf(suite));
  const backedUp = seconds(started);
  // Three of eight seats have more than F power.
  const lost = (await validatorsOf(suite)).slice(0, 3).map(({ metadata }) => metadata.name);
  for (const kind of ["pvc", "pod"]) await suite.kubectl(["delete", kind, "-n", namespace, "--wait=false", ...lost]);
  const since = performance.now();
  await follow("operations/on-call.md#disaster-more-than-f-seats-are-lost-for-good", terminalOf(suite));
  const back = seconds(since);
  const payments = pay(await gatewayAddresses(suite, cluster, gatewayName(`${swarm}-2`)));
  try {
    await reached("the new gateways take files", wholeMs, () => payments.accepted() >= 3);
    return `backed up in ${backedUp}; a new swarm after ${back}, and ${await payments.settled()} files settled on it`;
  } finally {
    await payments.stop();
  }
}
