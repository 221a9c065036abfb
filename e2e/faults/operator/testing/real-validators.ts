/** Real validator processes with the operator's report collector, for tests. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Devnet } from "../../../../devnet/devnet.ts";
import { createProcessRuntime } from "../../../../devnet/process-runtime.ts";
import { hybridSigner } from "../../../../lib/keys/hybrid.ts";
import { createGovernanceClient, type GovernanceClient } from "../../../../operator/observe/governance-client.ts";
import type { ReportTarget } from "../../../../operator/observe/reports/connection.ts";
import { createReportCollector, type ReportCollector } from "../../../../operator/observe/reports/report-collector.ts";
import type { PublicKeys } from "../../../../operator/plan/governance-transaction-types.ts";
import type { Report } from "../../../../operator/plan/observed-state-types.ts";
import { quickstart, startSwarm } from "../../rollouts/harness.ts";

export interface ReportedFleet {
  readonly fleet: Devnet;
  readonly genesis: string;
  readonly reporters: ReportCollector;
  readonly governor: GovernanceClient;
  /** Identities whose changes were reported, in order. */
  readonly changes: readonly string[];
  /**
   * Resolves with the first defined value; looks for it after every reported change. Rejects with everyone's reports
   * and logs when it does not come in time.
   */
  readonly until: <T>(find: () => T | undefined) => Promise<T>;
  /**
   * Starts another process with its own volume and watches it from now on; processes started later find it at this
   * seat. `program` defaults to the sources.
   */
  readonly start: (identity: string, seat: string, program?: string) => Promise<PublicKeys>;
  /** Stops a process for good, and stops watching it. */
  readonly stop: (identity: string) => Promise<void>;
  readonly report: (identity: string) => Report;
  readonly close: () => Promise<void>;
}

const root = join(import.meta.dirname, "../../../..");
/** Ten times the longest wait on a busy machine, ms. */
const timeoutMs = 100_000;

/** Starts the quickstart's four validators without a gateway, on ports from `portBase`. */
export async function startReportedFleet(portBase: number): Promise<ReportedFleet> {
  const directory = mkdtempSync(join(tmpdir(), "reports-"));
  const devnet = await startSwarm({ portBase, directory }, { gateway: { ...quickstart.spec.gateway, replicas: 0 } });
  const { layout, endpoints } = devnet.view;
  // From here on the test replaces the operator.
  await devnet.patchSpec({ paused: true });
  const runtime = createProcessRuntime(join(directory, "test-run"));
  const seed = Buffer.from((await devnet.seeds()).get("") ?? "", "hex");
  const changes: string[] = [];
  const waiting = new Set<() => void>();
  const onChange = (identity: string) => {
    changes.push(identity);
    for (const check of [...waiting]) check();
  };
  const reporters = createReportCollector({ site: "quickstart", onChange, statusEveryMs: 200, roundEveryMs: 400 });
  const governor = createGovernanceClient("quickstart", hybridSigner(seed), reporters);
  const targets: ReportTarget[] = endpoints.seats.map(({ identity, rpc }) => {
    return { identity, podUid: `uid of ${identity}`, url: rpc };
  });
  const genesis = readFileSync(layout.genesis, "utf8");
  reporters.setTargets(targets);
  let next = portBase + 200;
  const p2pOf = new Map(
    endpoints.seats.map(({ seat, identity }) => [seat, devnet.cluster.addresses.pod(identity).p2p]),
  );

  const until = <T>(find: () => T | undefined): Promise<T> => {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const check = () => {
      const found = find();
      if (found !== undefined) resolve(found);
    };
    const late = setTimeout(
      () => reject(new Error(`not within ${timeoutMs} ms: ${find}\n${diagnostics()}`)),
      timeoutMs,
    );
    waiting.add(check);
    check();
    return promise.finally(() => {
      clearTimeout(late);
      waiting.delete(check);
    });
  };
  const diagnostics = () =>
    targets
      .map(({ identity }) => {
        const log = readFileSync(join(layout.logs, `${identity}.log`), "utf8");
        return `${reporters.lastError(identity)} ${JSON.stringify(reporters.report(identity))}\n${log.slice(-4_000)}`;
      })
      .join("\n");

  return {
    fleet: devnet,
    genesis,
    reporters,
    governor,
    changes,
    until,
    async start(identity, ofSeat, program = join(root, "validator/main.ts")) {
      const [p2p, rpc, metrics] = [next, next + 1, next + 2];
      next += 3;
      const config = {
        seat: identity,
        region: "eu-west",
        dataDir: join(layout.volumes, identity),
        genesis: layout.genesis,
        p2p: { listen: [`/ip4/127.0.0.1/tcp/${p2p}`] },
        peers: [...p2pOf].map(([seat, port]) => ({ seat, addresses: [`/ip4/127.0.0.1/tcp/${port}`] })),
        rpc: { host: "127.0.0.1", port: rpc },
        metrics: { host: "127.0.0.1", port: metrics },
      };
      p2pOf.set(ofSeat, p2p);
      const file = join(directory, `${identity}.json`);
      writeFileSync(file, JSON.stringify(config));
      runtime.create({
        name: identity,
        program,
        args: ["--config", file],
        logFile: join(layout.logs, `${identity}.log`),
      });
      targets.push({ identity, podUid: `uid of ${identity}`, url: `http://127.0.0.1:${rpc}` });
      reporters.setTargets(targets);
      return until(() => {
        const keys = reporters.report(identity)?.keys;
        return keys?.kind === "verified" ? keys.value : undefined;
      });
    },
    async stop(identity) {
      targets.splice(
        targets.findIndex((target) => target.identity === identity),
        1,
      );
      reporters.setTargets(targets);
      const own = runtime.observe(identity);
      if (own) return runtime.remove(identity);
      devnet.killAndHold([identity]);
    },
    report(identity) {
      const found = reporters.report(identity);
      if (!found) throw new Error(`no report of ${identity}: ${reporters.lastError(identity)}`);
      return found;
    },
    async close() {
      await reporters.close();
      await runtime.close();
      await devnet.close();
      rmSync(directory, { recursive: true });
    },
  };
}
