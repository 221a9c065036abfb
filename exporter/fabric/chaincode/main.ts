/** The chaincode as a service. Each endorsing organization runs it next to its peer (docs/integration/fabric.md). */

import { readFileSync } from "node:fs";
import { Command } from "commander";
import shim, { type ChaincodeInterface, type ChaincodeServerOpts } from "fabric-shim";
import type { Logger } from "pino";
import { parseFlags } from "../../../lib/service/arguments.ts";
import { UsageError } from "../../../lib/service/exit.ts";
import { runService } from "../../../lib/service/run.ts";
import { maxRangeBytes } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { exportedChainOf } from "../../chain.ts";
import { invoke } from "./contract.ts";
import type { Stub } from "./world-state.ts";

const command = new Command("chaincode")
  .description("Serves the Hyperledger Fabric chaincode that verifies and books a swarm's block ranges.")
  .requiredOption("--id <package-id>", "the package id that the peer printed at installation")
  .requiredOption("--genesis <file>", "the genesis document that the channel's members agreed on")
  .requiredOption("--writers <msp-id...>", "organizations whose clients may submit ranges")
  .option("--earlier-genesis <file...>", "genesis documents of the chains from which this one was restored", [])
  .option("--anchor <file>", "a recent trust anchor, so that retired validator keys forge nothing")
  .option("--start-from-balances", "let empty books begin with proven balances, without earlier bookings", false)
  .option("--listen <host:port>", "address for the peer", "127.0.0.1:9999")
  .option("--tls <folder>", "folder with tls.crt, tls.key, and the ca.crt of the peer's client certificate")
  .option("--plaintext", "serve without TLS");

interface Flags {
  id: string;
  genesis: string;
  writers: string[];
  earlierGenesis: string[];
  anchor?: string;
  startFromBalances: boolean;
  listen: string;
  tls?: string;
  plaintext?: true;
}

function configure(args: readonly string[]) {
  const options = parseFlags<Flags>(command, args);
  if (!options.tls === !options.plaintext) throw new UsageError("give either --tls or --plaintext");
  const text = (file: string) => readFileSync(file, "utf8");
  const chain = exportedChainOf({
    genesis: text(options.genesis),
    anchor: options.anchor ? text(options.anchor) : "",
    earlierGeneses: options.earlierGenesis.map(text),
    startFromBalances: options.startFromBalances,
  });
  if (!chain.firstChainId && !chain.startFromBalances)
    throw new UsageError(`--earlier-genesis lacks chain ${chain.ancestors.at(-1)?.chainId}`);
  const chaincode: ChaincodeInterface = {
    Init: async () => shim.success(),
    // The shim's types omit `getBufferArgs`; the documented accessors decode arguments as UTF-8.
    Invoke: (stub) =>
      invoke(stub as unknown as Stub, { chain, writers: options.writers }).then(shim.success, (error: Error) =>
        shim.error(error.message),
      ),
  };
  const pem = (name: string) => readFileSync(`${options.tls}/${name}`);
  const settings = {
    ccid: options.id,
    address: options.listen,
    tlsProps: options.tls && { key: pem("tls.key"), cert: pem("tls.crt"), clientCACerts: pem("ca.crt") },
    // The peer's own limit is lower by default. The rest is for the proposal around the range.
    "grpc.max_receive_message_length": maxRangeBytes + (32 << 20),
  };
  return { chainId: chain.chainId, chaincode, settings };
}

/** The shim's loggers share one transport, which would write coloured text between the JSON lines (fabric-shim 2.5.8). */
function redirectShimLog(log: Logger): void {
  const [transport] = shim.Shim.newLogger("transport").transports;
  transport!.log = (entry: Record<string | symbol, string>, done: () => void) => {
    // Its errors include each refused transaction, which is the caller's business and no fault of this server.
    const level = ["error", "warn"].includes(entry[Symbol.for("level")]!) ? "warn" : "debug";
    log[level]({ message: String(entry["message"]).trim() }, "fabric-shim");
    done();
  };
  // It also calls a deprecated method of gRPC, and Node's own listener would print that warning as text.
  process.removeAllListeners("warning");
  process.on("warning", ({ name, message }) => {
    log[name === "DeprecationWarning" ? "debug" : "warn"]({ message }, "node-warning");
  });
}

await runService({
  configure,
  log: () => ({ fields: { name: "chaincode" } }),
  async run({ chainId, chaincode, settings }, { log, stopping }) {
    redirectShimLog(log);
    await shim.Shim.server(chaincode, settings as ChaincodeServerOpts).start();
    log.info({ chainId, address: settings.address }, "started");
    await stopping;
  },
});
