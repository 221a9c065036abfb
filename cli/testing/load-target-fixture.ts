/** A swarm of one validator that answers a load's calls from a list of banks, and settles every message at once. */
import { type PaymentMessage, parseMessage } from "../../protocol/codec/payment-message.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { LoadTarget } from "../live/load/payer.ts";
import type { LiveSwarm } from "../live/observer.ts";
import type { SeatStatus } from "../live/seat-status.ts";
import { createSeatTracker } from "../live/seat-tracker.ts";

export interface Bank {
  /** Available minor units, by currency. */
  readonly funds: Readonly<Record<string, number>>;
  /** Its key file, if that is here. */
  readonly key?: string;
  readonly suspended?: boolean;
}

export const seed = "ab".repeat(32);

const healthy = { notReady: "", degradedRegions: [], stateRoot: "", executedHeight: 1 } as unknown as SeatStatus;

/** The banks are named BANK0, BANK1 and so on. */
export function createLoadTarget(...banks: readonly Bank[]): LoadTarget & { readonly messages: PaymentMessage[] } {
  const institutions = banks.map((bank, index) => ({ ...bank, index, bic: `BANK${index}` }));
  const accounts = institutions
    .flatMap(({ index: institution, funds }) =>
      Object.entries(funds).map(([currency, amount]) => ({ institution, currency, available: BigInt(amount) })),
    )
    .map((account, index) => ({ ...account, index }));
  const messages: PaymentMessage[] = [];
  const settlement = {
    getDirectory: async () => ({
      institutions,
      accounts,
      chainId: new Uint8Array(32),
      expiryWindow: 60_000n,
      calendars: [],
    }),
    getAccounts: async ({ institution }: { institution: number }) => ({
      accounts: accounts.filter((each) => each.institution === institution),
    }),
    async submit({ message }: { message: Uint8Array }) {
      const parsed = parseMessage(message);
      if (parsed.kind === "ok") messages.push(parsed.value);
      return {};
    },
    getMessage: async ({ institution }: { institution: number }) => ({
      state: messages.some(({ header }) => header.institution === institution) ? State.SETTLED : undefined,
    }),
  };
  const seats = [{ name: "ann", identity: "ann", region: "here", power: 1, zones: [] }];
  const state = createSeatTracker(seats);
  state.recordStatus("ann", healthy);
  const swarm = { spec: { replicas: 1, regions: [{ name: "here" }] } };
  const view = { swarm, seats, state, links: [{ seat: "ann", settlement }] } as unknown as LiveSwarm;
  const keys = new Map(institutions.flatMap(({ bic, key }) => (key === undefined ? [] : [[bic, key] as const])));
  return { view, seeds: async () => keys, messages };
}
