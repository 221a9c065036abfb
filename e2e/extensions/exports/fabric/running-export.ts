/** The product's export loop in this process, between a signed chain and a Fabric channel. */
import { create } from "@bufbuild/protobuf";
import { expect, onTestFinished } from "vitest";
import type { RangeSource } from "../../../../client/range-follower.ts";
import { runExporter } from "../../../../exporter/exporter.ts";
import type { FabricConfig } from "../../../../exporter/fabric/config.ts";
import { createFabricSink } from "../../../../exporter/fabric/sink.ts";
import { createMonitor } from "../../../../exporter/monitor.ts";
import { exportedChain, responseOf } from "../../../../exporter/testing/ranges.ts";
import type { SignedChain } from "../../../../protocol/ledger/testing/signed-chain.ts";
import { GetBlockRangeResponseSchema } from "../../../../protocol/proto/validator/v1/validator_pb.js";
import { eventually } from "../../../../testkit/wait.ts";
import { pay } from "../sink-driver.ts";

export const heightOf = (chain: SignedChain): number => chain.ledger().executed.height;

function sourceOf(chain: SignedChain): RangeSource {
  async function getBlockRange({ fromHeight = 0n }) {
    const first = Number(fromHeight);
    return create(
      GetBlockRangeResponseSchema,
      first > heightOf(chain) ? {} : { range: responseOf(chain, first).range },
    );
  }
  return { name: "validator", settlement: { getBlockRange } };
}

/** Runs an exporter with its default interval until the test ends. Resolves once it has exported one more payment. */
export async function startExport(chain: SignedChain, settings: FabricConfig) {
  const problems: { readonly event: string; readonly error?: string }[] = [];
  const note = (fields: unknown, event = "") => void problems.push({ ...(fields as object), event });
  const monitor = createMonitor("books");
  const stopping = new AbortController();
  const done = runExporter({
    chain: exportedChain(chain),
    restoredChainId: undefined,
    sources: [sourceOf(chain)],
    sink: createFabricSink(settings),
    signal: stopping.signal,
    intervalMs: 1_000,
    monitor,
    log: { info() {}, warn: note, error: note },
  });
  onTestFinished(() => {
    stopping.abort();
    return done;
  });

  /** Resolves once the books have the chain's present height. */
  async function caughtUp(): Promise<void> {
    const height = heightOf(chain);
    const isThere = () => expect(monitor.status().height, JSON.stringify(problems)).toBeGreaterThanOrEqual(height);
    await eventually(isThere, 120_000);
  }
  pay(chain, 1);
  await caughtUp();
  return {
    /** The warnings and errors of its log. */
    problems,
    status: monitor.status,
    caughtUp,
  };
}

/** Settles two payments a second, each in a block of its own, until the result is disposed of. */
export const keepPaying = (chain: SignedChain): Disposable => setInterval(() => pay(chain, 1), 500);
