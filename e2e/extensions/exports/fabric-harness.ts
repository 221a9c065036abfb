/** A Fabric channel on which each organization runs the image's chaincode server. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { accountsPerPage } from "../../../exporter/fabric/chaincode/api.ts";
import { connectFabric } from "../../../exporter/fabric/client.ts";
import { type FabricConfig, fabricSchema } from "../../../exporter/fabric/config.ts";
import { eventually } from "../../../testkit/wait.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import { organizations, type User } from "./fabric/network.ts";
import { startRealNetwork } from "./fabric/real-network.ts";
import { startTestNetwork } from "./fabric/test-network.ts";
import { startServer, writeFolder } from "./server-process.ts";

/** The `bin` folder of a release of Fabric 3. With it, the `fabric*.e2e.ts` files run on real peers. */
export const fabricBin = process.env["FABRIC_BIN"] || undefined;

export interface FabricOptions {
  /** Runs this release's programs instead of the test network. */
  readonly bin?: string | undefined;
  /** How long the orderer collects transactions for a block. Fabric's default is 2,000. */
  readonly batchTimeoutMs?: number;
}

export type Fabric = Awaited<ReturnType<typeof startFabric>>;

/** Uses four ports from `port` on, or 22 for a real network, and two for each further chaincode. `genesis`: its text. */
export async function startFabric(directory: string, port: number, genesis: string, options: FabricOptions = {}) {
  const folder = writeFolder(join(directory, "fabric"), {});
  await bundleInto(folder, ["chaincode"]);
  const layout = { folder, port, batchTimeoutMs: options.batchTimeoutMs ?? 0 };
  const network = await (options.bin ? startRealNetwork(options.bin, layout) : startTestNetwork(layout));
  const kills = new Map<string, () => Promise<void>>();
  const logOf = (chaincode: string, organization: number) => join(folder, `${chaincode}-${organization}.log`);

  /** Returns the `fabric` part of an exporter's configuration. */
  const settingsOf = (user: User, chaincode?: string): FabricConfig =>
    fabricSchema.parse({ ...network.accessOf(user), chaincode });

  /**
   * Defines a chaincode. The result starts its program for the first `count` organizations, or restarts it.
   * `probe` returns a valid transaction, for which it waits: real peers must first learn by gossip who can endorse.
   */
  async function deploy(name: string, program: string, probe: () => [string, ...string[]]) {
    const slots = await network.define(name);
    const settings = settingsOf("bank", name);
    return async (args: readonly string[] = [], count = slots.length) => {
      const starts = slots.slice(0, count).map(async ({ packageId, address, tls, connect }, i) => {
        await kills.get(address)?.();
        const all = [program, `--id=${packageId}`, `--listen=${address}`, `--tls=${tls}`, ...args];
        kills.set(address, await startServer(process.execPath, all, "started", logOf(name, i)));
        await connect();
      });
      await Promise.all(starts);
      const clients = settings.peers.map((peer) => connectFabric(settings, peer));
      const probes = clients.map(({ submit, close }) => eventually(() => submit(...probe())).finally(close));
      await Promise.all(probes);
    };
  }

  function fileOption(option: string, text: string, i = 0) {
    const file = join(folder, `${option}-${i}.json`);
    writeFileSync(file, text);
    return [`--${option}`, file];
  }
  const serve = await deploy("validator-swarm", join(folder, "chaincode.mjs"), () => ["Books"]);
  /** Restarts the first `count` servers with the last genesis document, and the others as earlier ones. */
  function approve(geneses: readonly string[], { anchor = "", count = organizations.length as number } = {}) {
    const terms = [
      ...geneses.flatMap((text, i) => fileOption(i === geneses.length - 1 ? "genesis" : "earlier-genesis", text, i)),
      ...(anchor ? fileOption("anchor", anchor) : []),
    ];
    return serve([...terms, "--writers", organizations[0]], count);
  }
  await approve([genesis]);

  const settings = settingsOf("bank");
  const client = connectFabric(settings);
  /** Returns minor units by account name, in the ledger's order. */
  async function balances(): Promise<Record<string, number>> {
    const length = Math.ceil((await client.books()).accounts / accountsPerPage);
    return Object.assign({}, ...(await Array.fromAsync({ length }, (_, page) => client.query("Balances", `${page}`))));
  }
  return {
    network,
    settings,
    settingsOf,
    client,
    deploy,
    approve,
    logOf,
    balances,
    /** `balances`: minor units by account index. */
    async books() {
      const { cursor, bookings, reversals } = await client.books();
      return {
        height: cursor?.height ?? 0,
        bookings,
        reversals,
        balances: Object.values(await balances()).map(BigInt),
      };
    },
    async close() {
      client.close();
      await network.close();
      await Promise.all(kills.values().map((kill) => kill()));
    },
  };
}
