/**
 * A channel of Fabric's own programs on loopback: an orderer, two peers of the bank, and one of the auditor. It needs
 * `jq`, and some interface with an IPv4 address besides loopback, without which a peer does not start.
 */

import { execFile } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { connect, createSecureServer, type ServerHttp2Stream } from "node:http2";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { readSections } from "../../../../testkit/docs/command-runner.ts";
import { eventually } from "../../../../testkit/wait.ts";
import { startServer, writeFolder } from "../server-process.ts";
import { channel, createDelayLine, type Network, type NetworkOptions, organizations } from "./network.ts";
import { keyFolders, ordererKeys, prepareChannel } from "./real-channel.ts";

type Variables = Readonly<Record<string, string | number>>;

const text = (...path: string[]) => readFileSync(join(...path), "utf8");
const onlyFileOf = (folder: string) => text(folder, readdirSync(folder)[0]!);

/** Returns the guide's commands that package and install the chaincode. */
function installCommands(): string {
  const step = readSections("integration/fabric.md").find(({ text }) => text.startsWith("### 1."))!;
  return /```console\n(.*?)```/s.exec(step.text)![1]!;
}

/**
 * Forwards a peer's requests to the orderer, and delays the blocks that it sends. A proxy of TCP would not do: gRPC
 * sends 64 KiB for each round trip, so a delay of three seconds would hold a block of 4 MB up for three minutes.
 */
async function startSlowPath(port: number, ordererPort: number, ordererTls: string) {
  const [ca, cert, key] = ["ca.crt", "server.crt", "server.key"].map((file) => text(ordererTls, file));
  const line = createDelayLine();
  const server = createSecureServer({ cert, key, maxSessionMemory: 100 });
  server.on("stream", (peer: ServerHttp2Stream, headers) => {
    const session = connect(`https://localhost:${ordererPort}`, { ca }).on("error", () => {});
    const orderer = session.request(headers);
    peer.respond({ "content-type": "application/grpc" });
    peer.pipe(orderer);
    orderer.on("data", (chunk) => line.add(() => peer.write(chunk)));
    peer.on("error", () => {}).on("close", () => session.destroy());
    orderer.on("error", () => {}).on("close", () => peer.destroy());
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return { setDelay: line.setDelay, close: () => server.close() };
}

/** `bin`: that folder of a release, with `config` and `builders` beside it. Uses 20 ports, and two for each chaincode. */
export async function startRealNetwork(bin: string, options: NetworkOptions): Promise<Network> {
  const { folder, port } = options;
  const ports = { orderer: port, admin: port + 1, operations: port + 2, slowPath: port + 3, nextServer: port + 20 };
  const [bank, auditor] = organizations;
  const peers = [bank, bank, auditor].map((mspId, i) => {
    const keys = keyFolders(folder, mspId);
    const at = port + 10 + 3 * i;
    return { name: `peer-${i}`, mspId, keys, own: keys.peer(i % 2), port: at, address: `localhost:${at}` };
  });
  type Peer = (typeof peers)[number];
  const endorsers = [peers[0]!, peers[2]!];
  const ordererTls = join(ordererKeys(folder), "tls");
  const kills = new Map<string, () => Promise<void>>();

  const withRelease = (variables: Variables) =>
    Object.entries({
      PATH: `${resolve(bin)}:${process.env["PATH"]}`,
      FABRIC_CFG_PATH: resolve(bin, "../config"),
      ...variables,
    }).map((each) => each.join("="));
  async function run(script: string, variables: Variables = {}, cwd = folder): Promise<string> {
    return (await promisify(execFile)("env", [...withRelease(variables), "bash", "-ec", script], { cwd })).stdout;
  }
  async function start(name: string, command: string[], ready: string, variables: Variables): Promise<void> {
    const args = [...withRelease(variables), ...command];
    kills.set(name, await startServer("env", args, ready, join(folder, `${name}.log`)));
  }

  function startOrderer(): Promise<void> {
    const tlsOf = (listener: string) => ({
      [`ORDERER_${listener}_TLS_ENABLED`]: "true",
      [`ORDERER_${listener}_TLS_CERTIFICATE`]: `${ordererTls}/server.crt`,
      [`ORDERER_${listener}_TLS_PRIVATEKEY`]: `${ordererTls}/server.key`,
      [`ORDERER_${listener}_TLS_ROOTCAS`]: `[${ordererTls}/ca.crt]`,
      [`ORDERER_${listener}_TLS_CLIENTROOTCAS`]: `[${ordererTls}/ca.crt]`,
    });
    return start("orderer", ["orderer"], "Beginning to serve requests", {
      ...tlsOf("GENERAL"),
      ...tlsOf("ADMIN"),
      ORDERER_GENERAL_LISTENADDRESS: "127.0.0.1",
      ORDERER_GENERAL_LISTENPORT: ports.orderer,
      ORDERER_GENERAL_BOOTSTRAPMETHOD: "none",
      ORDERER_GENERAL_LOCALMSPID: "OrderMSP",
      ORDERER_GENERAL_LOCALMSPDIR: join(ordererKeys(folder), "msp"),
      ORDERER_CHANNELPARTICIPATION_ENABLED: "true",
      ORDERER_ADMIN_LISTENADDRESS: `127.0.0.1:${ports.admin}`,
      ORDERER_OPERATIONS_LISTENADDRESS: `127.0.0.1:${ports.operations}`,
      ORDERER_FILELEDGER_LOCATION: join(folder, "orderer/ledger"),
      ORDERER_CONSENSUS_WALDIR: join(folder, "orderer/wal"),
      ORDERER_CONSENSUS_SNAPDIR: join(folder, "orderer/snapshots"),
    });
  }

  const identityAt = ({ mspId, address, own }: Peer, keys: string) => ({
    CORE_PEER_LOCALMSPID: mspId,
    CORE_PEER_MSPCONFIGPATH: join(keys, "msp"),
    CORE_PEER_ADDRESS: address,
    CORE_PEER_TLS_ENABLED: "true",
    CORE_PEER_TLS_ROOTCERT_FILE: join(own, "tls/ca.crt"),
  });
  /** Repeats the script until it succeeds, because the orderer and the peers take a moment to follow each change. */
  const administer = (peer: Peer, script: string, cwd?: string) =>
    eventually(() => run(script, identityAt(peer, peer.keys.user("Admin")), cwd));

  function startPeer(peer: Peer): Promise<void> {
    const core = parse(text(bin, "../config/core.yaml"));
    core.chaincode.externalBuilders = [{ name: "ccaas", path: resolve(bin, "../builders/ccaas") }];
    const [from, to] = [`localhost:${ports.orderer}`, `localhost:${ports.slowPath}`];
    if (peer.mspId === auditor)
      core.peer.deliveryclient.addressOverrides = [{ from, to, caCertsFile: `${ordererTls}/ca.crt` }];
    const home = writeFolder(join(folder, peer.name), { "core.yaml": JSON.stringify(core) });
    return start(peer.name, ["peer", "node", "start"], "Started peer with ID", {
      ...identityAt(peer, peer.own),
      FABRIC_CFG_PATH: home,
      CORE_PEER_ID: peer.name,
      CORE_PEER_LISTENADDRESS: `127.0.0.1:${peer.port}`,
      CORE_PEER_CHAINCODELISTENADDRESS: `127.0.0.1:${peer.port + 1}`,
      CORE_OPERATIONS_LISTENADDRESS: `127.0.0.1:${peer.port + 2}`,
      CORE_PEER_GOSSIP_BOOTSTRAP: peers.find(({ mspId }) => mspId === peer.mspId)!.address,
      CORE_PEER_GOSSIP_EXTERNALENDPOINT: peer.address,
      CORE_PEER_TLS_CERT_FILE: join(peer.own, "tls/server.crt"),
      CORE_PEER_TLS_KEY_FILE: join(peer.own, "tls/server.key"),
      CORE_PEER_FILESYSTEMPATH: home,
      CORE_LEDGER_SNAPSHOTS_ROOTDIR: join(home, "snapshots"),
    });
  }

  async function define(name: string) {
    const definition = `-C ${channel} -n ${name} -v 1 --sequence 1`;
    const toOrderer = `-o localhost:${ports.orderer} --tls --cafile ${ordererTls}/ca.crt`;
    const approvals = endorsers.map(async (endorser) => {
      const { mspId, keys } = endorser;
      const serverPort = ports.nextServer++;
      const tls = writeFolder(join(folder, `${name}-${mspId}`), {
        "client.key": text(keys.user("User1"), "tls/client.key"),
        "client.crt": text(keys.user("User1"), "tls/client.crt"),
        "ca.crt": text(keys.peer(2), "tls/ca.crt"),
        "tls.crt": text(keys.peer(2), "tls/server.crt"),
        "tls.key": text(keys.peer(2), "tls/server.key"),
      });
      const lifecycle = (peer: Peer, command: string) => administer(peer, `peer lifecycle chaincode ${command}`, tls);
      await administer(endorser, installCommands().replace("swarm-chaincode:9999", `localhost:${serverPort}`), tls);
      for (const peer of peers)
        if (peer.mspId === mspId && peer !== endorser) await lifecycle(peer, "install validator-swarm.tgz");
      const packageId = (await lifecycle(endorser, "calculatepackageid validator-swarm.tgz")).trim();
      await lifecycle(endorser, `approveformyorg ${definition} --package-id ${packageId} ${toOrderer}`);
      // A real peer connects to the server when it next needs it.
      return { packageId, address: `127.0.0.1:${serverPort}`, tls, connect: async () => {} };
    });
    const slots = await Promise.all(approvals);
    const toPeers = peers.map(({ address, own }) => `--peerAddresses ${address} --tlsRootCertFiles ${own}/tls/ca.crt`);
    await administer(peers[0]!, `peer lifecycle chaincode commit ${definition} ${toOrderer} ${toPeers.join(" ")}`);
    return slots;
  }

  await run(prepareChannel(options, peers));
  const slowPath = await startSlowPath(ports.slowPath, ports.orderer, ordererTls);
  async function close(): Promise<void> {
    await Promise.all(kills.values().map((kill) => kill()));
    slowPath.close();
  }
  await Promise.all([startOrderer(), ...peers.map(startPeer)]);
  const adminTls = `--ca-file ca.crt --client-cert server.crt --client-key server.key`;
  const joining = `osnadmin channel join -c ${channel} -b ${folder}/first.block -o localhost:${ports.admin} ${adminTls}`;
  await eventually(() => run(joining, {}, ordererTls));
  await Promise.all(peers.map((peer) => administer(peer, "peer channel join -b first.block")));

  const countSubmitted = () =>
    peers.flatMap(({ name }) => text(folder, `${name}.log`).match(/grpc\.method=Submit .*grpc\.code=OK/g) ?? []).length;
  const blockFolder = join(folder, "orderer/ledger/chains", channel);
  return {
    accessOf(user) {
      const mspId = user === "auditor" ? auditor : bank;
      const keys = keyFolders(folder, mspId).user(user === "bankEd25519" ? "User2" : "User1");
      const secretFolder = writeFolder(join(folder, user), {
        "identity.crt": onlyFileOf(join(keys, "msp/signcerts")),
        "identity.key": onlyFileOf(join(keys, "msp/keystore")),
        "ca.crt": text(peers[0]!.own, "tls/ca.crt"),
      });
      return { peers: peers.slice(0, 2).map(({ address }) => address), channel, mspId, secretFolder };
    },
    define,
    delayAuditor: slowPath.setDelay,
    async loseNextTransaction() {
      const before = countSubmitted();
      await eventually(() => {
        if (countSubmitted() === before) throw new Error("no transaction has been submitted");
      });
      await kills.get("orderer")!();
      await startOrderer();
    },
    async killFirstPeer() {
      await kills.get(peers[0]!.name)!();
      return () => startPeer(peers[0]!);
    },
    blocks: () => Buffer.concat(readdirSync(blockFolder).map((file) => readFileSync(join(blockFolder, file)))),
    close,
  };
}
