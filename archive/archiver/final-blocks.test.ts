import { expect, test } from "vitest";
import { followedChainOf } from "../../protocol/crypto/followed-chain.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed } from "../../protocol/ledger/testing/signed-chain.ts";
import { verifiedHandovers } from "./final-blocks.ts";

test("a handover that an archiver has made up with keys of its own is left out", () => {
  const real = createSignedChain();
  const invented = createSignedChain({ ...testGenesis({ members: membersNamed("thief") }), chainId: real.chainId });
  const nextHandover = ({ execute, range }: typeof real) =>
    range(execute([], [{ kind: "set-parameters", parameters: { checkpointInterval: 50 } }])).proof;
  const [forged, genuine] = [nextHandover(invented), nextHandover(real)];
  expect([forged.header.epoch, genuine.header.epoch]).toEqual([1, 1]);
  const chain = followedChainOf({ genesis: canonicalJson(real.genesis) });
  expect(verifiedHandovers([forged, genuine], chain)).toEqual([genuine]);
});
