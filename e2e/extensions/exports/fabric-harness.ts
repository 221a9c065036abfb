/** The image's chaincode server, once for each of two organizations behind the test peer, or once for a real peer. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { credentials, ServerCredentials } from "@grpc/grpc-js";
import { connectFabric } from "../../../exporter/fabric/client.ts";
import { type FabricConfig, fabricSchema } from "../../../exporter/fabric/config.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import { type ChaincodeStream, connectChaincode } from "./fabric/chaincode-stream.ts";
import { startTestPeer } from "./fabric/test-peer.ts";
import { startServer, writeFolder } from "./server-process.ts";

interface Network {
  readonly settings: FabricConfig;
  /** The arguments of each chaincode server, and what connects the peer to it. */
  readonly servers: readonly { readonly args: readonly string[]; connect?(): Promise<void> }[];
  readonly testPeer?: Awaited<ReturnType<typeof startTestPeer>>;
  close?(): void;
}

/**
 * Returns the real network that the variables below name; undefined without `FABRIC_PEER`. Nobody has tried this yet.
 *
 * First commit a definition under an unused name, on a channel where one organization's endorsement suffices. Its
 * `connection.json` names this machine, with `tls_required: false`. `fabric.e2e.ts` starts the server. The steps are
 * those of docs/integration/fabric.md.
 *
 * - `FABRIC_PEER`, `FABRIC_CHANNEL`, `FABRIC_MSP_ID`: as in step 4.
 * - `FABRIC_SECRET_FOLDER`: a folder with the Secret's keys as files.
 * - `FABRIC_PACKAGE_ID`: from step 1.
 * - `FABRIC_CHAINCODE`: the definition's name; default `validator-swarm`.
 * - `FABRIC_LISTEN`: the server's address; default `127.0.0.1:9999`.
 * - `FABRIC_SERVER_NAME`: the name in the peer's certificate, if it is not its host.
 */
export function networkFromEnvironment(env = process.env): Network | undefined {
  if (!env["FABRIC_PEER"]) return undefined;
  const settings = fabricSchema.parse({
    peers: [env["FABRIC_PEER"]],
    serverName: env["FABRIC_SERVER_NAME"],
    channel: env["FABRIC_CHANNEL"],
    chaincode: env["FABRIC_CHAINCODE"],
    mspId: env["FABRIC_MSP_ID"],
    secretFolder: env["FABRIC_SECRET_FOLDER"],
  });
  const id = env["FABRIC_PACKAGE_ID"];
  if (!id) throw new Error("FABRIC_PEER needs FABRIC_PACKAGE_ID");
  return {
    settings,
    servers: [{ args: ["--id", id, "--listen", env["FABRIC_LISTEN"] ?? "127.0.0.1:9999", "--plaintext"] }],
  };
}

async function startTestNetwork(folder: string, port: number): Promise<Network> {
  const authority = await makeAuthority();
  async function issue(name: string) {
    const { cert, key } = await issueCertificate(authority, `CN=${name}`, name);
    return { "ca.crt": authority.cert, "tls.crt": cert, "tls.key": key };
  }
  const [peer, identity] = [await issue("peer"), await issue("identity")];
  const signing = { "identity.crt": identity["tls.crt"], "identity.key": identity["tls.key"] };
  const secretFolder = writeFolder(join(folder, "exporter"), { ...(await issue("exporter")), ...signing });
  const tls = writeFolder(join(folder, "tls"), await issue("chaincode"));
  const [ca, key, cert] = [Buffer.from(authority.cert), Buffer.from(peer["tls.key"]), Buffer.from(peer["tls.crt"])];
  const settings = fabricSchema.parse({
    peers: [`127.0.0.1:${port}`],
    serverName: "peer",
    channel: "books",
    mspId: "BankMSP",
    secretFolder,
  });
  const endorsers: ChaincodeStream[] = [];
  const mutualTls = ServerCredentials.createSsl(ca, [{ private_key: key, cert_chain: cert }], true);
  const testPeer = await startTestPeer(settings.peers[0]!, mutualTls, endorsers);
  const servers = [0, 1].map((i) => {
    const [address, id] = [`127.0.0.1:${port + 1 + i}`, `validator-swarm:${i}`];
    return {
      args: ["--id", id, "--listen", address, "--tls", tls],
      async connect() {
        endorsers[i]?.close();
        endorsers[i] = await connectChaincode(address, id, credentials.createSsl(ca, key, cert));
      },
    };
  });
  function close(): void {
    for (const each of [testPeer, ...endorsers]) each.close();
  }
  return { settings, servers, testPeer, close };
}

export type Fabric = Awaited<ReturnType<typeof startFabric>>;

/** Uses three ports from `port` on. `genesis`: the document's text. */
export async function startFabric(directory: string, port: number, genesis: string, real?: Network) {
  const folder = writeFolder(join(directory, "fabric"), {});
  await bundleInto(folder, ["chaincode"]);
  const { settings, servers, testPeer, close } = real ?? (await startTestNetwork(folder, port));
  const kills: (() => Promise<void>)[] = [];
  function fileOption(option: string, text: string, i = 0) {
    const file = join(folder, `${option}-${i}.json`);
    writeFileSync(file, text);
    return [`--${option}`, file];
  }
  /** Restarts the servers of the first `organizations` with the last genesis document, and the others as earlier ones. */
  async function approve(geneses: readonly string[], { anchor = "", organizations = servers.length } = {}) {
    const terms = [
      ...geneses.flatMap((text, i) => fileOption(i === geneses.length - 1 ? "genesis" : "earlier-genesis", text, i)),
      ...(anchor ? fileOption("anchor", anchor) : []),
    ];
    for (const [i, { args, connect }] of servers.slice(0, organizations).entries()) {
      await kills[i]?.();
      const all = [join(folder, "chaincode.mjs"), ...args, ...terms, "--writers", settings.mspId];
      kills[i] = await startServer(process.execPath, all, '"event":"started"', join(folder, `chaincode-${i}.log`));
      await connect?.();
    }
  }
  await approve([genesis]);
  const client = connectFabric(settings);
  return {
    /** The `fabric` part of an exporter's configuration. */
    settings,
    client,
    testPeer,
    approve,
    /** `balances`: minor units by account index. */
    async books() {
      const { cursor, bookings, reversals } = await client.books();
      return {
        height: cursor?.height ?? 0,
        bookings,
        reversals,
        balances: cursor ? Object.values(await client.query<Record<string, number>>("Balances", "0")).map(BigInt) : [],
      };
    },
    async close() {
      client.close();
      close?.();
      await Promise.all(kills.map((kill) => kill()));
    },
  };
}
