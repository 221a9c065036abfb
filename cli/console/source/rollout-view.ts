import type { Connection } from "../../../client/connect.ts";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import type { ValidatorSwarm } from "../../../operator/api/validator-swarm.ts";
import type { ShadowReport } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { connectEndpoint, type RpcEndpoint } from "../../cluster/validator-client.ts";
import type { LiveObserver } from "../../live/observer.ts";
import { hex } from "../../live/seat-status.ts";
import type { ConsoleIdentity, ConsoleRollout, ConsoleShadow } from "../data-source.ts";

type Status = NonNullable<ValidatorSwarmStatus["rollout"]>;

/** Returns null when there is no green fleet, running or failed. `shadows` are by identity. */
export function describeRollout(
  { spec }: Pick<ValidatorSwarm, "spec">,
  status: ValidatorSwarmStatus | undefined,
  shadows: ReadonlyMap<string, ConsoleShadow>,
): ConsoleRollout | null {
  const { rollout, seats = [] } = status ?? {};
  const stage = rollout && stageOf(rollout);
  if (!stage) return null;
  const regions = new Map(seats.map(({ name, region }) => [name, region]));
  const identity = (seat: string, name: string): ConsoleIdentity => ({
    name: name.replace(`${seat}-`, ""),
    shadow: shadows.get(name) ?? null,
  });
  const { fromRelease: from, toRelease: to, paused, message, until } = rollout;
  // A reason that repeats the analysis is left out, since the page shows its numbers in a table.
  const isMeasured = rollout.analysis.some((finding) => finding.message === rollout.waitingFor);
  const waitingFor = isMeasured ? "The next seat moves when the comparison below is clear." : rollout.waitingFor;
  return {
    stage,
    releases: from && to ? { from, to } : null,
    paused,
    waitingFor,
    message,
    until: until === undefined ? null : Date.parse(until),
    wanted: { blocks: spec.rollout.shadow.minBlocks ?? 0, payments: spec.rollout.shadow.minPayments ?? 0 },
    proven: { blocks: rollout.shadowedBlocks ?? 0, payments: rollout.shadowedPayments ?? 0 },
    analysis: rollout.analysis.map(({ excess: _, t: __, message: ___, ...finding }) => finding),
    seats: rollout.seats.map(({ seat, blue, green, holder }) => ({
      seat,
      region: regions.get(seat) ?? "",
      holder,
      blue: identity(seat, blue),
      green: identity(seat, green),
    })),
  };
}

function stageOf({ stage, message }: Status): ConsoleRollout["stage"] | undefined {
  if (stage !== "Idle" && stage !== "Restarting") return stage;
  return message === "" ? undefined : "Failed";
}

const pollIntervalMs = 1_000;
const rpcTimeoutMs = 2_000;

export interface ShadowFeed {
  /** Returns the reports by identity, of those that answered last time. */
  readonly shadows: () => ReadonlyMap<string, ConsoleShadow>;
  readonly close: () => void;
}

/** Polls both identities of every seat while a green fleet runs and a console is open. */
export function followShadows(
  { status, rpcOf }: Pick<LiveObserver, "status" | "rpcOf">,
  isWatched: () => boolean,
  changed: () => void,
): ShadowFeed {
  const connections = new Map<string, Connection>();
  let shadows: ReadonlyMap<string, ConsoleShadow> = new Map();
  let polling = false;

  const poll = async () => {
    const { rollout, epoch = 0 } = status() ?? {};
    const identities = rollout?.seats.flatMap(({ blue, green }) => [blue, green]) ?? [];
    const endpoints = identities.map(rpcOf);
    const urls = endpoints.map((endpoint) => endpoint?.url);
    for (const [url, connection] of connections) if (!urls.includes(url) && connections.delete(url)) connection.close();
    if (polling || identities.length === 0 || !isWatched()) return;
    polling = true;
    const answers = await Promise.all(endpoints.map((endpoint) => endpoint && fetchShadow(endpoint, epoch)));
    polling = false;
    shadows = new Map(identities.flatMap((name, i) => (answers[i] ? [[name, answers[i]]] : [])));
    changed();
  };

  /** Returns undefined without an answer in time. Asks for no handovers up to the epoch. */
  async function fetchShadow(endpoint: RpcEndpoint, epoch: number): Promise<ConsoleShadow | undefined> {
    const connection = connections.get(endpoint.url) ?? connectEndpoint(endpoint);
    connections.set(endpoint.url, connection);
    try {
      const request = { trustedEpoch: BigInt(epoch) };
      const { shadow } = await connection.admin.getChainReport(request, {
        timeoutMs: rpcTimeoutMs,
      });
      return shadow && consoleShadow(shadow);
    } catch {
      return undefined;
    }
  }

  void poll();
  const timer = setInterval(poll, pollIntervalMs);
  timer.unref();
  return {
    shadows: () => shadows,
    close: () => {
      clearInterval(timer);
      for (const connection of connections.values()) connection.close();
    },
  };
}

const consoleShadow = ({ height, root, blocks, payments, mismatch }: ShadowReport): ConsoleShadow => ({
  height: Number(height),
  root: hex(root),
  blocks: Number(blocks),
  payments: Number(payments),
  differsAt: mismatch ? Number(mismatch.height) : null,
});
