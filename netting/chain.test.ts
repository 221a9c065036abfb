import { createRouterTransport } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { clientsOver } from "../client/connect.ts";
import { nettingChain } from "../protocol/ledger/testing/netting.ts";
import { SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { createChain } from "./chain.ts";

const group = nettingChain().group();

/** A validator of a chain of equal seats, one for each letter. `notBefore` tells states of the group apart. */
function validatorOf(chain: string, seat: string, height: number, notBefore = height) {
  const getNetting = () => ({
    chainId: new Uint8Array(32),
    groups: JSON.stringify([{ ...group, notBefore }]),
    height: BigInt(height),
  });
  const getDirectory = () => ({
    members: [...chain].map((each) => ({ seat: each, power: 1n })),
    faultPower: BigInt(chain.length - 1) / 3n,
  });
  const transport = createRouterTransport(({ service }) => service(SettlementService, { getNetting, getDirectory }));
  return { seat, client: clientsOver(transport).settlement };
}

/** F = 3. The agent's site runs a, b and c. */
const twelve = "abcdefghijkl";
const honest = (seats: string, height: number) => [...seats].map((seat) => validatorOf(twelve, seat, height));

test("neither one seat with two identities nor lagging seats change the agent's view", async () => {
  let heights = [99, 99, 5, 5, 4];
  const chain = createChain("retail", () => heights.map((height, i) => validatorOf("abcd", "aabcd"[i]!, height)));
  const view = await chain.read();
  expect(view.group.notBefore).toBe(5);
  heights = [4, 4, 4, 5, 5];
  expect(await chain.read()).toBe(view);
  heights = [4, 4, 4, 6, 7];
  await expect(chain.read()).rejects.toThrow("too little voting power");
});

test("one of a site's three seats does not decide what the agent believes, and other sites complete the quorum", async () => {
  let validators = [validatorOf("a", "a", 1e9), ...honest("bc", 5)];
  const chain = createChain("retail", () => validators);
  await expect(chain.read()).rejects.toThrow("too little voting power");
  validators = [...validators, ...honest("defghijkl", 5)];
  expect((await chain.read()).group.notBefore).toBe(5);
});

test("a site's seats cannot claim to be the whole chain", async () => {
  const liars = [..."abc"].map((seat) => validatorOf("abc", seat, 7));
  const unlistedPower = () => 9;
  await expect(createChain("retail", () => liars, unlistedPower).read()).rejects.toThrow("too little voting power");
});

test("a true group at a false height does not make the other seats look behind", async () => {
  let validators = [...honest("bcd", 5), validatorOf(twelve, "a", 1e9, 5)];
  const chain = createChain("retail", () => validators);
  await chain.read();
  validators = honest("bcde", 6);
  expect((await chain.read()).group.notBefore).toBe(6);
});
