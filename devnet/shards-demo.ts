/** `npm start -- --shards N`: links shards to the hub, pays across them, and moves a bank. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { submitFile } from "../cli/client/gateway-client.ts";
import { openAccess } from "../cli/cluster/select-api-server.ts";
import { addShard } from "../cli/links/add-and-renew.ts";
import { moveBanks } from "../cli/links/move.ts";
import { showLinks } from "../cli/links/reports.ts";
import type { Output } from "../cli/output/output.ts";
import { bold, dim, green } from "../cli/output/terminal-formatting.ts";
import type { Manifest } from "../cli/swarms/read-manifest-files.ts";
import type { EmbeddedCluster } from "./embedded-cluster.ts";
import type { SwarmView } from "./live-swarm-state.ts";
import { buildPayment } from "./region-outage-demo.ts";
import { exit, progress, reportFailure } from "./start-output.ts";

/** Of manifests/shards/hub.yaml. The debtor pays in p1, and the creditor in p2. */
const governorSeed = "09".repeat(32);
const debtor = "QSWADEFFXXX";
const creditor = "QSWBUS33XXX";
const commandSeconds = 300;
const paymentMs = 60_000;

/** A move waits for checkpoints. Shards are modelled on the hub, and so get this store too. */
export function withCheckpoints(hub: Manifest): Manifest {
  const checkpoints = { schedule: "0 0 * * *", destination: { pvc: {} } };
  const spec = { ...Object(hub.object["spec"]), checkpoints };
  return { ...hub, object: { ...hub.object, spec } };
}

/** A proposal's full text is for those who decide whether to sign it. */
const note = (text: string) => progress(dim(`  ${text.split("\n")[0]}`));
const output: Output = {
  json: false,
  line: (text) => progress(`  ${text.replaceAll("\n", `\n${" ".repeat(11)}`)}`),
  redraw: note,
  error: note,
  fail(code, reason) {
    reportFailure("The command failed.", reason);
    return code;
  },
};

/** Returns the exit code. `count`: at least 2. */
export async function showShards(
  { kubeconfig, directory }: EmbeddedCluster,
  view: SwarmView,
  count: number,
  sample: boolean,
): Promise<number> {
  const access = openAccess({ kubeconfig }, false);
  if (access.kind === "none") return reportFailure("The API server cannot be reached.", access.reason);
  const { cluster } = access;
  const hub = view.swarm.metadata.name;
  const key = join(directory, "governor.hex");
  writeFileSync(key, governorSeed, { mode: 0o600 });
  const options = { sign: [key], timeout: commandSeconds };
  const announce = (command: string) => progress(bold(`npx swarm link ${command}`));
  try {
    const names = Array.from({ length: count }, (_, i) => `p${i + 1}`);
    for (const name of names) announce(`add ${hub} ${name} --sign ${key}`);
    const added = await Promise.all(names.map((name) => addShard(cluster, hub, name, options, output)));
    if (added.some((code) => code !== exit.ok)) return exit.failed;
    if (!sample) return exit.ok;

    const payment = Buffer.from(buildPayment(debtor, creditor, "EUR")).toString();
    if (!(await expectStatus(view, payment, "ACSC", `${debtor} pays ${creditor}, whose home is p2`)))
      return exit.failed;
    if (!(await expectStatus(view, payment, "RJCT", "the same payment in a new file"))) return exit.failed;
    announce(`move ${hub} ${debtor} --to p2 --sign ${key}`);
    if ((await moveBanks(cluster, hub, [debtor], { ...options, to: "p2" }, output)) !== exit.ok) return exit.failed;
    if (!(await expectStatus(view, payment, "RJCT", "the same payment after the move"))) return exit.failed;
    const next = Buffer.from(buildPayment(debtor, creditor, "EUR")).toString();
    if (!(await expectStatus(view, next, "ACSC", "a new payment from the new home"))) return exit.failed;
    announce(`status ${hub}`);
    return (await showLinks(cluster, hub, output)) === exit.ok ? exit.ok : exit.failed;
  } finally {
    cluster.api.close();
  }
}

/** Sends the payment in a file with a new id, and prints its outcome. A rejection must be that of a duplicate. */
async function expectStatus(view: SwarmView, payment: string, expected: string, story: string): Promise<boolean> {
  const gateway = view.gatewayOf(debtor);
  const file = Buffer.from(payment.replace(/(?<=<MsgId>)\w+/, randomUUID().replaceAll("-", "")));
  const deadline = performance.now() + paymentMs;
  let sent = await submitFile(gateway, debtor, file);
  // The gateway learns of a shard or a move a moment after the chains.
  while ((sent.kind === "busy" || sent.kind === "unreachable") && performance.now() < deadline) {
    await delay(500);
    sent = await submitFile(gateway, debtor, file);
  }
  const { status, reason } = ("status" in sent && sent.status.payments[0]) || {};
  const isExpected = status === expected && (status === "ACSC" || reason?.code === "DU03");
  if (isExpected) progress(`${story}: ${green(status)} ${reason ? `${reason.code} ${reason.message}` : "settled"}`);
  else reportFailure(`Not ${expected}: ${story}.`, `${JSON.stringify(sent)}\nLogs: ${view.layout.logs}`);
  return isExpected;
}
