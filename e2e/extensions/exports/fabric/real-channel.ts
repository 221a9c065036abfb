/** The keys and the first block of a real channel: one Raft orderer, and the majority policy. It needs Fabric 3. */
import { join } from "node:path";
import { writeFolder } from "../server-process.ts";
import { channel, type NetworkOptions, organizations } from "./network.ts";

const domainOf = (mspId: string) => `${mspId.replace("MSP", "").toLowerCase()}.example`;
const ordererMsp = "OrderMSP";
const names = ["localhost", "127.0.0.1"];

/** Returns where `cryptogen` puts each party's `msp` and `tls` folders. */
export function keyFolders(folder: string, mspId: string) {
  const domain = domainOf(mspId);
  const root = join(folder, "keys", mspId === ordererMsp ? "ordererOrganizations" : "peerOrganizations", domain);
  return {
    root,
    orderer: join(root, "orderers", `orderer.${domain}`),
    peer: (i: number) => join(root, "peers", `peer${i}.${domain}`),
    user: (name: "Admin" | "User1" | "User2") => join(root, "users", `${name}@${domain}`),
  };
}

export const ordererKeys = (folder: string) => keyFolders(folder, ordererMsp).orderer;

/** Each organization gets keys for three hosts, of which the last serves chaincode. */
const keyPlan = (Users: object) => ({
  OrdererOrgs: [
    { Name: "Order", Domain: domainOf(ordererMsp), EnableNodeOUs: true, Specs: [{ Hostname: "orderer", SANS: names }] },
  ],
  PeerOrgs: organizations.map((Name) => {
    return { Name, Domain: domainOf(Name), EnableNodeOUs: true, Template: { Count: 3, SANS: names }, Users };
  }),
});

interface Peer {
  readonly mspId: string;
  readonly port: number;
}

function profileOf({ folder, port, batchTimeoutMs }: NetworkOptions, peers: readonly Peer[]) {
  function member(ID: string) {
    const any = (role: string) => ({ Type: "Signature", Rule: `OR('${ID}.${role}')` });
    const Policies = { Readers: any("member"), Writers: any("member"), Admins: any("admin"), Endorsement: any("peer") };
    return { Name: ID, ID, MSPDir: join(keyFolders(folder, ID).root, "msp"), Policies };
  }
  const rule = (Rule: string) => ({ Type: "ImplicitMeta", Rule });
  const Policies = { Readers: rule("ANY Readers"), Writers: rule("ANY Writers"), Admins: rule("MAJORITY Admins") };
  const majority = rule("MAJORITY Endorsement");
  const certificate = join(ordererKeys(folder), "tls/server.crt");
  const anchorsOf = (mspId: string) =>
    peers.filter((peer) => peer.mspId === mspId).map(({ port }) => ({ Host: "localhost", Port: port }));
  return {
    Policies,
    // Only this capability admits Ed25519 identities.
    Capabilities: { V3_0: true },
    Orderer: {
      OrdererType: "etcdraft",
      Capabilities: { V2_0: true },
      // Fabric refuses a time-out of zero.
      BatchTimeout: `${Math.max(1, batchTimeoutMs)}ms`,
      BatchSize: { MaxMessageCount: 500, AbsoluteMaxBytes: "10 MB", PreferredMaxBytes: "2 MB" },
      EtcdRaft: {
        Consenters: [{ Host: "localhost", Port: port, ClientTLSCert: certificate, ServerTLSCert: certificate }],
      },
      Organizations: [{ ...member(ordererMsp), OrdererEndpoints: [`localhost:${port}`] }],
      Policies: { ...Policies, BlockValidation: rule("ANY Writers") },
    },
    Application: {
      Capabilities: { V2_5: true },
      Organizations: organizations.map((mspId) => ({ ...member(mspId), AnchorPeers: anchorsOf(mspId) })),
      Policies: { ...Policies, Endorsement: majority, LifecycleEndorsement: majority },
    },
  };
}

/** Writes the tools' input, and returns the script that makes the keys and `first.block` of it. `User2` has Ed25519. */
export function prepareChannel(options: NetworkOptions, peers: readonly Peer[]): string {
  writeFolder(options.folder, {
    "ecdsa.yaml": JSON.stringify(keyPlan({ Count: 1 })),
    "ed25519.yaml": JSON.stringify(keyPlan({ Count: 2, PublicKeyAlgorithm: "ed25519" })),
    "configtx.yaml": JSON.stringify({ Profiles: { Channel: profileOf(options, peers) } }),
  });
  return `cryptogen generate --config ecdsa.yaml --output keys
    cryptogen extend --config ed25519.yaml --input keys
    configtxgen -configPath . -profile Channel -channelID ${channel} -outputBlock first.block`;
}
