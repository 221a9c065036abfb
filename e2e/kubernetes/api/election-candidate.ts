/**
 * A leader election candidate in its own process: `node election-candidate.ts NAME`, with KUBECONFIG set. While it
 * leads it repeatedly writes its name and term into one object. It prints one event per line on standard output.
 * SIGUSR2 suspends it just before its next write.
 */
import { randomBytes } from "node:crypto";
import { createApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { runController } from "../../../operator/kube/controller-runtime.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import { configOfFile } from "../../../operator/kube/kube-config.ts";
import { createMetrics } from "../../../operator/kube/metrics.ts";
import { idOf } from "../../../operator/kube/object-types-and-accessors.ts";
import { electionConfig } from "./election-config.ts";

const name = process.argv[2] ?? "";
const config = configOfFile(process.env["KUBECONFIG"] ?? "");
const stop = new AbortController();
process.once("SIGTERM", () => stop.abort());
let shouldSuspend = false;
process.on("SIGUSR2", () => {
  shouldSuspend = true;
});
/** The lease's transition count when this process acquired it. */
let term = 0;
const printLine = (line: string) => process.stdout.write(`${line}\n`);

const controller = runController({
  api: createApiClient({ config, clock: systemClock, userAgent: name }),
  clock: systemClock,
  random: Math.random,
  scope: { kind: "namespaces", namespaces: [electionConfig.namespace] },
  kinds: [{ kind: configMaps, labelSelector: electionConfig.label, ids: (object) => [idOf(object)] }],
  reconcile: async ({ id, writer }) => {
    const object = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: {
        name: electionConfig.object,
        namespace: electionConfig.namespace,
        labels: { [electionConfig.label]: "" },
      },
      data: { by: name, term: String(term), at: String(process.hrtime.bigint()) },
    };
    if (id !== `${electionConfig.namespace}/${electionConfig.object}`) return { kind: "done" };
    if (shouldSuspend) process.kill(process.pid, "SIGSTOP");
    shouldSuspend = false;
    const result = await writer.apply(configMaps, object, { force: true });
    if (result.kind === "applied") return { kind: "again", afterMs: electionConfig.everyMs };
    printLine(`refused ${result.kind}`);
    return { kind: "retry" };
  },
  metrics: createMetrics(),
  signal: stop.signal,
  // All candidates share one field manager, as replicas of an operator do.
  name: "validatorswarm.io/contender",
  identity: `${name}-${randomBytes(4).toString("hex")}`,
  lease: { namespace: electionConfig.namespace, name: electionConfig.lease, times: electionConfig.times },
  uniqueId: () => randomBytes(8).toString("hex"),
  limits: { maxMs: 500 },
  onObservation: (seen) => {
    if (seen.about !== "election") return;
    if (seen.event.kind === "leading") term = seen.event.transitions;
    printLine(seen.event.kind === "stopped" ? `stopped ${seen.event.why}` : seen.event.kind);
  },
});
const end = await controller.done;
printLine(`end ${end.kind}`);
process.exit(end.kind === "stopped" ? 0 : 1);
