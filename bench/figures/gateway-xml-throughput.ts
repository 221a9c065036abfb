/** Payments per second that one core of the gateway accepts as XML: over HTTP, with the swarm behind it. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { awaitSettlement, submitFile } from "../../cli/client/gateway-client.ts";
import { benchmarkFile, benchmarkRun } from "../../gateway/file-processing.bench.ts";
import { parseValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { startBenchFleet } from "../fleet.ts";
import { workingTree } from "../peers/build/checkout.ts";
import type { Figure } from "./figure.ts";

const payments = 1_000;
/** Simultaneous files: the gateway reads one while validators store another. */
const uploads = 2;
const sender = "QSWADEFFXXX";

export const gatewayXml: Figure = {
  name: "xml",
  title: "payments from XML per gateway core",
  async run(context) {
    const parsed = parseValidatorSwarm(readFileSync(join(workingTree, "manifests/quickstart.yaml"), "utf8"));
    if (parsed.kind === "invalid") throw new Error(parsed.problems.map(({ message }) => message).join(" "));
    const chain = await startBenchFleet({ ...context, swarm: parsed.swarm });
    try {
      const { gateway } = chain.fleet.view.endpoints;
      const pid = chain.fleet.pidOf("quickstart-gateway-0");
      if (pid === undefined) throw new Error("the gateway does not run");
      let files = 0;
      let last = "";
      const upload = async (until: number): Promise<number> => {
        let accepted = 0;
        while (performance.now() < until && !context.signal.aborted) {
          const submitted = await submitFile(gateway, sender, benchmarkFile(payments, `BENCH-${files++}`));
          if (submitted.kind === "busy") continue;
          if (submitted.kind !== "accepted") throw new Error(`a file was not accepted: ${JSON.stringify(submitted)}`);
          last = submitted.messageId;
          accepted += payments;
        }
        return accepted;
      };
      const all = async (ms: number) => {
        const until = performance.now() + ms;
        return (await Promise.all(Array.from({ length: uploads }, () => upload(until)))).reduce((sum, n) => sum + n);
      };
      await all(context.warmupMs);
      const [cpu, began] = [cpuSeconds(pid), performance.now()];
      const accepted = await all(context.measureMs);
      const spent = cpuSeconds(pid) - cpu;
      const seconds = (performance.now() - began) / 1000;
      const settled = await awaitSettlement(gateway, sender, last, 60_000);
      if (settled.kind === "late") throw new Error("the last file did not settle");
      if (settled.status.payments.some(({ status }) => status !== "ACSC"))
        throw new Error("a payment of the last file was rejected");
      const file = benchmarkFile(10_000);
      await benchmarkRun(file);
      const core = await benchmarkRun(file);
      return {
        measurements: [
          {
            name: "XML payments per second of a gateway core, whole gateway",
            value: accepted / spent,
            unit: "payments/s",
            goal: { bound: "at-least", value: 20_000 },
          },
          {
            name: "XML payments per second of a core, parsed to signed",
            value: 1e6 / (core.parse + core.validate + core.build),
            unit: "payments/s",
          },
          { name: "XML payments accepted beside the swarm", value: accepted / seconds, unit: "payments/s" },
        ],
        details: { files, accepted, gatewayCpuSeconds: spent, seconds, core },
      };
    } finally {
      await chain.close();
    }
  },
};
