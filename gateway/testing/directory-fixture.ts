/** The banks of the gateway's tests. */
import { hash } from "node:crypto";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  type GetAccountsResponseSchema,
  type GetDirectoryResponse,
  GetDirectoryResponseSchema,
} from "../../protocol/proto/validator/v1/validator_pb.js";

const openDay = { businessDate: 2026_11_23, closesAt: BigInt(Date.UTC(2026, 10, 24)), nextBusinessDate: 2026_11_24 };

export const BANKS = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"] as const;

/** Agents that are paid through each bank. */
const PARTIES = [
  ["KLNBDE33XXX", "QSWFCHZZXXX", "USABA/011000015"],
  ["USABA/091000019"],
  ["INFSC/QSWC0*"],
  ["QSWDSESS777"],
];

export const bankSeed = (bic: string): Buffer => hash("sha256", bic, "buffer");
/** Seed of the key that signs bundles for every bank. */
export const delegateSeed = Buffer.alloc(32, 7);

/**
 * Four banks, of which bank i has the accounts 2i (euros), 2i + 1 (dollars) and 8 + i (francs). Only the last seat is
 * in `EU`.
 */
export function testDirectory(seats: readonly string[] = ["a", "b", "c", "d"]): GetDirectoryResponse {
  return create(GetDirectoryResponseSchema, {
    chainId: new Uint8Array(32).fill(3),
    institutions: BANKS.map((bic, index) => ({
      index,
      bic,
      key: new Uint8Array(32),
      reachableParties: PARTIES[index]!,
    })),
    accounts: BANKS.flatMap((_, institution) => [
      { index: 2 * institution, institution, currency: "EUR" },
      { index: 2 * institution + 1, institution, currency: "USD" },
      { index: 2 * BANKS.length + institution, institution, currency: "CHF" },
    ]),
    zones: ["EU"],
    expiryWindow: 86_400_000n,
    duplicateWindow: 5n * 86_400_000n,
    members: seats.map((seat) => ({ seat, power: 1n, region: seat, zones: seat === seats.at(-1) ? ["EU"] : [] })),
    faultPower: BigInt(Math.floor((seats.length - 1) / 3)),
  });
}

/** Returns the first bank's accounts: a euro account that is 1.50 in debt, and a dollar account without limits. */
export function testAccounts(
  height = 0,
  businessDate = openDay.businessDate,
): MessageInitShape<typeof GetAccountsResponseSchema> {
  const limits = { perPaymentLimit: 500_000n, perDayLimit: 1_000_000n };
  const inEuro = { index: 0, currency: "EUR", balance: -150n, debitCap: 10_000n, ...limits };
  return {
    height: BigInt(height),
    accounts: [
      { ...inEuro, paidToday: 250n, ...openDay, businessDate },
      { index: 1, currency: "USD", balance: 7n, ...openDay, businessDate },
    ],
  };
}
