/** The work of `npm start`: runs the operator and a swarm on this machine, sends first payments, and shows both live. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { applyManifest } from "../cli/client/apply-manifest.ts";
import { makeAuditorKeys } from "../cli/client/auditor-key-folder.ts";
import { developmentAuditorDirectory, swarmDirectory } from "../cli/client/devnet-directory-layout.ts";
import { paymentTable } from "../cli/client/payment-table.ts";
import { newPageToken, pageUrl } from "../cli/console/page-server.ts";
import { startConsole } from "../cli/console/server.ts";
import { createConsoleSource } from "../cli/console/source/console-source.ts";
import { followLinkAges, type LinkAge } from "../cli/live/link-ages.ts";
import { type LiveStats, startLiveStats } from "../cli/live/live-stats.ts";
import { bold, cyan, dim, green, red, table, yellow } from "../cli/output/terminal-formatting.ts";
import type { Manifest } from "../cli/swarms/read-manifest-files.ts";
import { paceHeapGrowth } from "../lib/service/heap-growth.ts";
import type { ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import { waitForAbort } from "../operator/kube/clock.ts";
import { gatewayName } from "../operator/objects/names.ts";
import type { Programs } from "./bundled-programs.ts";
import { claimClusterDirectory, type EmbeddedCluster, openEmbeddedCluster } from "./embedded-cluster.ts";
import { openSwarmView, type SwarmObserver, type SwarmView } from "./live-swarm-state.ts";
import { readStartFile } from "./read-start-file.ts";
import { type DemoPlan, planDemo, runDemo } from "./region-outage-demo.ts";
import { showShards, withCheckpoints } from "./shards-demo.ts";
import { exit, progress, reportFailure, usageError } from "./start-output.ts";
import { awaitDeliveries, expectedDeliveries } from "./view/await-creditor-deliveries.ts";
import { createDeskView } from "./view/desk-view.ts";
import { awaitAgreement, type SampleResult, sendSamples } from "./view/send-sample-payments.ts";
import { showDashboard } from "./view/terminal-dashboard.ts";
import { waitUntilAwake, waitUntilReady } from "./wait-for-swarm-ready.ts";

/** Time after which the validators' agreement counts as stuck, however busy the machine is. */
const agreementTimeoutMs = 60_000;
const deliveryTimeoutMs = 30_000;

export interface StartOptions {
  readonly file: string;
  readonly portBase: number;
  readonly once: boolean;
  readonly sample: boolean;
  readonly demo: boolean;
  readonly banks?: number;
  readonly shards?: number;
}

interface RunOptions extends StartOptions {
  readonly plan: DemoPlan | undefined;
}

/** Runs until the work is done or `stopping` aborts, and returns the exit code. */
export async function runDevnet(options: StartOptions, programs: Programs, stopping: AbortSignal): Promise<number> {
  paceHeapGrowth();
  if (options.banks !== undefined) return startConsortium({ ...options, banks: options.banks }, programs, stopping);
  if (!existsSync(options.file)) return usageError(`${options.file} cannot be read. Name a manifest with --file.`);
  const parsed = readStartFile(options.file);
  if (parsed.kind === "invalid") {
    for (const { field, message } of parsed.problems) console.error(`${field === "" ? "" : `${field}: `}${message}`);
    return exit.usage;
  }
  const { swarm } = parsed;
  const manifests = options.shards ? parsed.manifests.map(withCheckpoints) : parsed.manifests;
  const plan = options.demo ? planDemo(swarm) : undefined;
  if (plan?.kind === "impossible") return usageError(plan.reason);

  const gateway = gatewayName(swarm.metadata.name);
  const auditor = developmentAuditorDirectory();
  const problem = await prepareDirectory(auditor).catch((error: Error) => error.message);
  if (problem !== "") return reportFailure("The operator did not start.", problem);
  const opened = await openEmbeddedCluster({
    directory: swarmDirectory(),
    programs,
    auditorKey: readFileSync(join(auditor, "trail.pub"), "utf8"),
    portBase: options.portBase,
    fixedPorts: {
      [`${gateway} clients`]: swarm.spec.gateway.port ?? options.portBase,
      page: options.portBase + 1,
      [`${gateway} grpc`]: swarm.spec.gateway.grpcPort ?? options.portBase + 2,
    },
    onProblem: (message) => progress(red(message)),
  });
  if (opened.kind === "failed") return reportFailure("The operator did not start.", opened.reason);
  const { cluster } = opened;
  try {
    return await Promise.race([runSwarm(cluster, swarm, manifests, { ...options, plan }, stopping), cluster.failed]);
  } finally {
    if (!options.once || stopping.aborted) progress("ending every process");
    await cluster.close();
  }
}

async function startConsortium(
  options: StartOptions & { readonly banks: number },
  programs: Programs,
  signal: AbortSignal,
): Promise<number> {
  const { runBanks } = await import("./sites/run-banks.ts");
  const code = await runBanks({ ...options, programs, progress, signal }).then(
    () => exit.ok,
    (error: Error) => reportFailure("The consortium failed.", error.message),
  );
  // Every process has ended, but an interrupted step may still be polling.
  return process.exit(code);
}

/** Creates the directory and the auditor's keys in it. Returns why it must stay untouched; "" if it is ready. */
async function prepareDirectory(auditor: string): Promise<string> {
  const refusal = await claimClusterDirectory(swarmDirectory());
  if (refusal !== "") return `${refusal} SWARM_DIR names the directory.`;
  await makeAuditorKeys(auditor);
  return "";
}

/** Returns the problems of the first manifest that is refused. */
async function applyAll(
  cluster: EmbeddedCluster,
  manifests: readonly Manifest[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const api = cluster.api("npm start");
  for (const { file, kind, object } of manifests) {
    const text = JSON.stringify(object);
    const applied = await applyManifest(api, cluster.namespace, object.metadata.name, text, signal, kind);
    if (applied.kind === "refused") return applied.problems;
    if (applied.kind === "kept")
      progress(
        yellow(
          `${applied.fields.join(", ")}: modified by another field manager, so the manifest was not applied. ` +
            `npx swarm apply -f ${file} --force-conflicts takes it over`,
        ),
      );
  }
  return [];
}

async function runSwarm(
  cluster: EmbeddedCluster,
  swarm: ValidatorSwarm,
  manifests: readonly Manifest[],
  options: RunOptions,
  stopping: AbortSignal,
): Promise<number> {
  const { namespace, directory } = cluster;
  const api = cluster.api("npm start");
  const problems = await applyAll(cluster, manifests, stopping);
  if (stopping.aborted) return exit.ok;
  if (problems.length > 0) return usageError(problems.join("\n"));

  const port = cluster.ports.port("page");
  const token = newPageToken();
  const opened = openSwarmView({ api, namespace, swarm, directory, console: pageUrl(port, token) });
  const { view } = opened;
  const logs = `Logs: ${view.layout.logs}`;
  const crashes = reportCrashes(opened);
  try {
    if (!options.once) await waitUntilAwake(opened, progress, stopping);
    const outcome = await waitUntilReady(opened, progress, stopping);
    if (outcome.kind === "failed") {
      if (stopping.aborted) return exit.ok;
      return reportFailure("The swarm did not start.", `${outcome.reason}\n${logs}`);
    }
    const live = startLiveStats(view);
    const source = createConsoleSource(opened, live);
    const page = await startConsole(source, port, createDeskView(view), token).catch(
      (error: NodeJS.ErrnoException) => error,
    );
    if (page instanceof Error) {
      source.close();
      await live.close();
      return reportFailure(`The page cannot listen on port ${port}`, `(${page.code}). Choose others with --port-base.`);
    }
    progress(`the console is at ${cyan(page.url)}`);
    const stopped = waitForAbort(stopping).then(() => exit.ok);
    const code = await Promise.race([serve(cluster, opened, live, options, stopping), stopped]);
    source.close();
    await Promise.all([page.close(), live.close()]);
    if (!options.once || code !== exit.ok || crashes.length === 0) return code;
    return reportFailure("The sample settled, but processes exited unexpectedly:", `${crashes.join(", ")}.\n${logs}`);
  } finally {
    await opened.close();
  }
}

/** Reports unexpected exits, which the automatic restarts would otherwise hide. */
function reportCrashes(opened: SwarmObserver): readonly string[] {
  const seen: string[] = [];
  opened.onCrash(({ pod, cause }) => {
    seen.push(pod);
    progress(red(`${pod} ended (${cause}) and will be restarted; see ${join(opened.view.layout.logs, `${pod}.log`)}`));
  });
  return seen;
}

async function serve(
  cluster: EmbeddedCluster,
  opened: SwarmObserver,
  live: LiveStats,
  { once, sample, plan, shards }: RunOptions,
  stopping: AbortSignal,
): Promise<number> {
  if (shards) {
    const code = await showShards(cluster, opened.view, shards, sample);
    if (once) return code;
  } else if (sample) {
    let code = await settleSample(opened.view, live);
    if (code === exit.ok) code = await showInstantPayments(opened.view, stopping);
    if (once) return code;
  } else if (once) return exit.ok;
  if (stopping.aborted) return exit.ok;
  let links: readonly LinkAge[] = [];
  const stopLinks = followLinkAges(opened, (read) => {
    links = read;
  });
  progress("the swarm keeps running until you press Ctrl-C");
  const stop = showDashboard(opened, live, undefined, () => links);
  if (plan) await runDemo({ plan, cluster, view: opened.view, live, progress, signal: stopping });
  await waitForAbort(stopping);
  stop();
  stopLinks();
  return exit.ok;
}

async function settleSample(view: SwarmView, live: LiveStats): Promise<number> {
  const logs = `Logs: ${view.layout.logs}`;
  const sent = await sendSamples(view, live, printResult);
  if (sent.kind === "failed") return reportFailure("The sample did not settle.", `${sent.reason}\n${logs}`);
  const all = sent.results.flatMap(({ status }) => status.payments);
  const settled = all.filter(({ status }) => status === "ACSC").length;
  const rejected = all.filter(({ status }) => status === "RJCT").length;
  const agreement = await awaitAgreement(view, sent.results, agreementTimeoutMs);
  switch (agreement.kind) {
    case "late":
      return reportFailure("The sample did not settle everywhere:", `${agreement.reason}\n${logs}`);
    case "differs":
      return reportFailure("Validators disagree:", `their state roots differ at block ${agreement.height}.\n${logs}`);
    case "agreed":
      if (settled === 0) return reportFailure("No payment of the sample settled.", logs);
      console.log();
      progress(
        `${green("settled")} ${settled} payments, rejected ${rejected} with a reason; ` +
          `${view.seats.length} validators have the same state root at block ${agreement.height}`,
      );
      await printDeliveries(view, sent.results);
      return exit.ok;
  }
}

/** Prints what the creditors' banks have received, the last step of a payment. */
async function printDeliveries(view: SwarmView, results: readonly SampleResult[]): Promise<void> {
  const deliveries = await awaitDeliveries(view.gatewayOf, expectedDeliveries(results), deliveryTimeoutMs);
  const summaries = deliveries.map(({ institution, delivered, expected }) =>
    delivered === expected ? `${institution} ${delivered}` : red(`${institution} ${delivered} of ${expected}`),
  );
  progress(`delivered as pacs.008 to ${summaries.join(", ")}`);
}

async function showInstantPayments(view: SwarmView, stopping: AbortSignal): Promise<number> {
  // The sample banks' HTTP client is a quarter of this program, and the swarm need not wait for it.
  const { creditor, debtor, hasSampleBanks, sendInstantPayments } = await import("./view/send-instant-payments.ts");
  if (!hasSampleBanks(view.swarm)) return exit.ok;
  console.log();
  progress(`${bold("instant payments")} from ${debtor.bic}, which ${creditor.bic} decides ${dim("(examples/bank)")}`);
  const results = await sendInstantPayments(view.gatewayOf(debtor.bic), stopping).catch((error: Error) => error);
  if (stopping.aborted) return exit.ok;
  if (results instanceof Error)
    return reportFailure("An instant payment failed.", `${results.message}\nLogs: ${view.layout.logs}`);
  const columns = [{ title: "UETR" }, { title: "amount", right: true }, { title: "outcome" }, { title: "status" }];
  const rows = results.map(({ uetr, amount, name, expected, story, attempts }) => [
    uetr,
    `${amount} EUR`,
    (expected === "ACSC" ? green : red)(name),
    `${expected}: ${story}${attempts > 1 ? dim(` (${attempts - 1} before it missed the deadline)`) : ""}`,
  ]);
  for (const line of table(columns, rows)) console.log(`  ${line}`);
  progress("the sample banks have stopped; to run your own, see docs/integration/connect-a-bank.md");
  return exit.ok;
}

function printResult({ file, institution, messageId, payments, status, repeated, finalityMs }: SampleResult): void {
  console.log();
  progress(`${bold(file)} from ${institution}, message ${messageId}: pacs.002 ${bold(status.status)}`);
  if (repeated)
    console.log("           An earlier start sent this file: these are its results, and no money moves again.");
  for (const { code, message } of status.reasons) console.log(`           ${red(`${code} ${message}`)}`);
  for (const line of paymentTable(payments, status, finalityMs)) console.log(`  ${line}`);
}
