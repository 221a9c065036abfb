/** Serves the console with a prepared rollout status on top of a real swarm's snapshot. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ConsoleEvent, ConsoleRollout, ConsoleShadow, ConsoleSnapshot } from "../../../cli/console/data-source.ts";
import { startConsole } from "../../../cli/console/server.ts";
import { describeRollout } from "../../../cli/console/source/rollout-view.ts";
import { readStatus, type ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { parseValidatorSwarm } from "../../../operator/api/validator-swarm.ts";
import { consoleRoute } from "../../../testkit/console-route.ts";

const quickstart = join(import.meta.dirname, "../../../manifests/quickstart.yaml");
export const regions = ["eu-west", "us-east", "ap-south", "eu-north"];

export interface RolloutPage {
  readonly url: string;
  /** Sets `status.rollout` as an operator would; undefined when nothing is rolled out. */
  readonly write: (rollout: Readonly<Record<string, unknown>> | undefined, heights: Heights) => void;
  readonly close: () => Promise<void>;
}

/** Heights that identities report as executed, by name; missing identities do not answer. */
export type Heights = Readonly<Record<string, Partial<ConsoleShadow>>>;

/** `status.rollout` of the quickstart, with greens in the first `moved` seats. */
export function rolloutStatus(stage: string, moved: number, fields: object = {}): Readonly<Record<string, unknown>> {
  return {
    ...{ fromRelease: "0.1.0", toRelease: "0.2.0" },
    ...{ stage, revision: "7c2f9a10b3d4e5f6", previous: "1a2b3c4d5e6f7081", updatedSeats: moved, updatedPower: moved },
    seats: regions.map((region, i) => {
      const seat = `quickstart-${region}-0`;
      return { seat, blue: `${seat}-g1`, green: `${seat}-g2`, holder: i < moved ? "green" : "blue" };
    }),
    ...fields,
  };
}

/** `consoleUrl` is the address of a real swarm's console. `change` edits its snapshot. */
export async function startRolloutPage(
  consoleUrl: string,
  change = (real: ConsoleSnapshot) => real,
): Promise<RolloutPage> {
  const manifest = parseValidatorSwarm(readFileSync(quickstart, "utf8"));
  if (manifest.kind === "invalid") throw new Error("the quickstart is not valid");
  const snapshot = change(await fetchSnapshot(consoleUrl));
  const listeners = new Set<(event: ConsoleEvent) => void>();
  let rollout: ConsoleRollout | null = null;
  const source = {
    snapshot: () => ({ ...snapshot, rollout }),
    watch: (listener: (event: ConsoleEvent) => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    proof: async () => ({ kind: "none", reason: "It is not asked for." }) as const,
    proofBytes: async () => undefined,
  };
  const server = await startConsole(source, 0);
  return {
    ...server,
    write(written, heights) {
      const shadows = new Map(
        Object.entries(heights).map(([identity, reported]): [string, ConsoleShadow] => [
          identity,
          { height: 0, root: "", blocks: 0, payments: 0, differsAt: null, ...reported },
        ]),
      );
      rollout = describeRollout(manifest.swarm, statusOf(snapshot, written), shadows);
      for (const listener of listeners) listener({ kind: "rollout", rollout });
    },
  };
}

function statusOf({ seats }: ConsoleSnapshot, rollout: unknown): ValidatorSwarmStatus | undefined {
  const read = readStatus({
    seats: seats.map(({ name, region, power }) => ({
      ...{ name, region, power, role: "validator", voting: "yes" },
      ...{ identity: `${name}-g1`, generation: 1 },
    })),
    ...(rollout === undefined ? {} : { rollout }),
  });
  if (read.kind === "damaged") throw new Error(`no status: ${read.field}`);
  return read.status;
}

async function fetchSnapshot(url: string): Promise<ConsoleSnapshot> {
  const controller = new AbortController();
  const { body } = await fetch(consoleRoute(url, "/events"), { signal: controller.signal });
  let text = "";
  for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    const [, data] = /^data: (.*)\n\n/m.exec(text) ?? [];
    if (data === undefined) continue;
    controller.abort();
    const event: ConsoleEvent = JSON.parse(data);
    if (event.kind === "snapshot") return event.snapshot;
  }
  throw new Error("the page's server sent no snapshot");
}
