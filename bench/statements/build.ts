/** The modules of the build that is measured. A peer's must be called like this build's, whose types they are given. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const paths = [
  "client/connect.ts",
  "gateway/statements/account-history.ts",
  "gateway/statements/document.ts",
  "gateway/statements/period.ts",
  "protocol/codec/payment-bundle.ts",
  "protocol/codec/payment-message.ts",
  "protocol/codec/private-payload.ts",
  "protocol/codec/testing/builders.ts",
  "protocol/ledger/canonical-json.ts",
  "protocol/ledger/proofs/block-range-codec.ts",
  "protocol/ledger/testing/chain.ts",
  "protocol/ledger/testing/signed-chain.ts",
  "validator/rpc/testing/servers.ts",
];

export type LoadedBuild = { readonly root: string } & typeof import("../../client/connect.ts") &
  typeof import("../../gateway/statements/account-history.ts") &
  typeof import("../../gateway/statements/document.ts") &
  typeof import("../../gateway/statements/period.ts") &
  typeof import("../../protocol/codec/payment-bundle.ts") &
  typeof import("../../protocol/codec/payment-message.ts") &
  typeof import("../../protocol/codec/private-payload.ts") &
  typeof import("../../protocol/codec/testing/builders.ts") &
  typeof import("../../protocol/ledger/canonical-json.ts") &
  typeof import("../../protocol/ledger/proofs/block-range-codec.ts") &
  typeof import("../../protocol/ledger/testing/chain.ts") &
  typeof import("../../protocol/ledger/testing/signed-chain.ts") &
  typeof import("../../validator/rpc/testing/servers.ts");

/** `root`: the directory of an installed checkout. */
export async function loadBuild(root: string): Promise<LoadedBuild> {
  const modules = await Promise.all(paths.map((path) => import(pathToFileURL(join(root, path)).href)));
  return Object.assign({ root }, ...modules);
}
