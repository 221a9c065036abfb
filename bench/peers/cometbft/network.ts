/** Four CometBFT validators on loopback, with the fastest settings that still sync the log before every vote. */

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { anySignal } from "../../../lib/async/any-signal.ts";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { install, programs } from "../../../testkit/programs/programs.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import type { Workload } from "../../load/generator-ipc-messages.ts";
import { createWorkload, openingBalance } from "../../load/peers/workload.ts";
import type { Context } from "../../options.ts";
import type { Chain, System } from "../../system.ts";

const nodes = 4;
const startMs = 60_000;

/**
 * Settings by their place in config.toml, as TOML literals. Timers that only slow it down are zero or as short as is
 * sensible, buffers are large, nothing is indexed, transactions are not checked twice. The write-ahead log is synced as
 * shipped.
 */
const settings: Readonly<Record<string, string>> = {
  log_level: '"error"',
  "rpc.max_body_bytes": "20000000",
  "rpc.experimental_subscription_buffer_size": "20000",
  "rpc.experimental_websocket_write_buffer_size": "20000",
  "p2p.addr_book_strict": "false",
  "p2p.allow_duplicate_ip": "true",
  "p2p.pex": "false",
  "p2p.flush_throttle_timeout": '"1ms"',
  "p2p.max_packet_msg_payload_size": "65536",
  "p2p.send_rate": "500000000",
  "p2p.recv_rate": "500000000",
  "mempool.recheck": "false",
  "mempool.size": "200000",
  "mempool.max_txs_bytes": "4000000000",
  "mempool.cache_size": "400000",
  "mempool.max_tx_bytes": "4194304",
  "consensus.timeout_commit": '"0s"',
  "consensus.skip_timeout_commit": "true",
  "consensus.peer_gossip_sleep_duration": '"5ms"',
  "consensus.create_empty_blocks": "false",
  "tx_index.indexer": '"null"',
  "storage.discard_abci_responses": "true",
};
/** Trades memory for fewer garbage collections. */
const env = { GOGC: "400", ...process.env };
const maxBlockBytes = "104857600";

/** Additional settings of one variant. */
interface Variant extends Pick<System, "name" | "figures"> {
  readonly summary: string;
  readonly settings: Readonly<Record<string, string>>;
}

const variants: readonly Variant[] = [
  {
    name: "cometbft",
    summary: "timeouts as shipped",
    figures: ["files", "singles", "alone"],
    settings: {},
  },
  {
    name: "cometbft, no mempool gossip",
    summary: "a transaction stays at the node that took it until that node leads: fastest, and lost with the node",
    figures: ["files", "singles"],
    // Without empty blocks, a proposer with no transactions would wait while the others have some.
    settings: { "mempool.broadcast": "false", "consensus.create_empty_blocks": "true" },
  },
];

const { version } = programs.cometbft.source;

/** Variants of CometBFT, each tuned for one purpose. Builds the program first if necessary. */
export function prepareCometBft(): readonly System[] {
  const binary = install("cometbft");
  return variants.map(({ name, summary, figures, settings: own }) => ({
    name,
    description: `CometBFT ${version}, four validator processes, ledger application, write-ahead log synced; ${summary}`,
    figures,
    isCompiled: true,
    singlesWindow: 65_536,
    start: (context) => startNetwork(binary, { ...settings, ...own }, context),
  }));
}

const genesisSchema = z.looseObject({
  consensus_params: z.looseObject({ block: z.looseObject({ max_bytes: z.string() }) }),
});
const peersSchema = z.object({ result: z.object({ n_peers: z.string() }) });
const statusSchema = z.object({ result: z.object({ sync_info: z.object({ latest_block_height: z.string() }) }) });

async function startNetwork(
  binary: string,
  chosen: Readonly<Record<string, string>>,
  { directory, signal }: Context,
): Promise<Chain> {
  await using stack = new AsyncDisposableStack();
  const { base: portBase } = stack.adopt(await reservePorts(), ({ release }) => release());
  // Without `--home`, a command writes a default configuration into its working directory.
  const run = (...args: string[]) =>
    execFileSync(resolve(binary), args, { cwd: directory, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] });
  run("testnet", "--v", String(nodes), "--o", directory);
  const homes = Array.from({ length: nodes }, (_, node) => join(directory, `node${node}`));
  const ids = homes.map((home) => run("show-node-id", "--home", home).trim());
  const ports = homes.map((_, node) => ({ p2p: portBase + 2 * node, rpc: portBase + 2 * node + 1 }));
  const workload = createWorkload();
  for (const [node, home] of homes.entries()) {
    const peers = ids.flatMap((id, other) => (other === node ? [] : [`${id}@127.0.0.1:${ports[other]?.p2p}`]));
    configure(home, {
      ...chosen,
      "rpc.laddr": `"tcp://127.0.0.1:${ports[node]?.rpc}"`,
      "p2p.laddr": `"tcp://127.0.0.1:${ports[node]?.p2p}"`,
      "p2p.persistent_peers": `"${peers.join(",")}"`,
    });
    writeGenesis(home, workload);
  }
  const processes = homes.map((home) => {
    const log = openSync(`${home}.log`, "w");
    return spawn(binary, ["start", "--home", home], { env, stdio: ["ignore", log, log] });
  });
  const killAll = () => {
    for (const each of processes) each.kill("SIGKILL");
  };
  process.once("exit", killAll);
  stack.defer(async () => {
    await Promise.all(processes.map(stopNode));
    process.removeListener("exit", killAll);
  });
  await Promise.all(ports.map(({ rpc }) => awaitReady(rpc, anySignal(signal, AbortSignal.timeout(startMs)))));
  const running = stack.move();
  return {
    target: { system: "cometbft", ...workload, urls: ports.map(({ rpc }) => `ws://127.0.0.1:${rpc}/websocket`) },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

function writeGenesis(home: string, { delegate, institutions, accounts }: Workload): void {
  const publicKeyOf = (seed = "") => Buffer.from(ed25519Signer(Buffer.from(seed, "hex")).publicKey).toString("base64");
  const file = join(home, "config", "genesis.json");
  const genesis = genesisSchema.parse(JSON.parse(readFileSync(file, "utf8")));
  genesis.consensus_params.block.max_bytes = maxBlockBytes;
  const ledger = {
    delegate: publicKeyOf(delegate),
    institutions: institutions.map(({ seed }) => publicKeyOf(seed)),
    balances: accounts.map(() => openingBalance),
  };
  writeFileSync(file, JSON.stringify({ ...genesis, app_state: ledger }));
}

/** Replaces values in the file that the program generated. Throws for a setting that the file does not have. */
function configure(home: string, values: Readonly<Record<string, string>>): void {
  const file = join(home, "config", "config.toml");
  const left = new Set(Object.keys(values));
  let section = "";
  const lines = readFileSync(file, "utf8").split("\n");
  const written = lines.map((line) => {
    section = /^\s*\[([\w.]+)\]/.exec(line)?.[1] ?? section;
    const key = /^([\w-]+)\s*=/.exec(line)?.[1];
    const name = section === "" ? key : `${section}.${key}`;
    const value = name === undefined ? undefined : values[name];
    if (key === undefined || name === undefined || value === undefined) return line;
    left.delete(name);
    return `${key} = ${value}`;
  });
  if (left.size > 0) throw new Error(`CometBFT ${version} has no setting ${[...left].join(", ")}`);
  writeFileSync(file, written.join("\n"));
}

async function awaitReady(port: number, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      const { n_peers: peers } = peersSchema.parse(await callRpc(port, "net_info", signal)).result;
      const { latest_block_height: height } = statusSchema.parse(await callRpc(port, "status", signal)).result
        .sync_info;
      if (Number(peers) === nodes - 1 && Number(height) >= 1) return;
    } catch (error) {
      if (signal.aborted) throw error;
    }
    await delay(100, undefined, { signal });
  }
}

async function callRpc(port: number, method: string, signal: AbortSignal): Promise<unknown> {
  return (await fetch(`http://127.0.0.1:${port}/${method}`, { signal })).json();
}

async function stopNode(node: ChildProcess): Promise<void> {
  if (node.exitCode !== null || node.signalCode !== null) return;
  const gone = new Promise((resolve) => node.once("exit", resolve));
  node.kill("SIGKILL");
  await gone;
}
