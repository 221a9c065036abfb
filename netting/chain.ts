import { isDeepStrictEqual } from "node:util";
import { ConnectError } from "@connectrpc/connect";
import { bytesToHex } from "@noble/hashes/utils.js";
import { tlsFromFiles } from "../client/connect.ts";
import { isFailing } from "../client/failover.ts";
import { inTurn } from "../client/source-order.ts";
import { agreedHeight, believedReplies, configuredTrust, statedTrust, type Trust } from "../client/trust.ts";
import { openValidatorPool, type Validator } from "../client/validator-pool.ts";
import { type Digest, digest } from "../protocol/consensus/types.ts";
import { decodeGroups, type NettingGroup } from "../protocol/netting/group.ts";
import type { AgentConfig } from "./config.ts";

export interface GroupView {
  readonly chainId: Digest;
  readonly group: NettingGroup;
  /** By member. `key`: the bank's current key, in hexadecimal. */
  readonly banks: readonly { readonly key: string }[];
}

export interface Chain {
  /** Returns the same object while nothing has changed. Rejects unless more than F power reports the group. */
  read(): Promise<GroupView>;
  /** Sends the transaction to the next validator in turn. Rejects with its error. */
  submit(transaction: Uint8Array): Promise<void>;
}

const call = { timeoutMs: 5_000 };
/** A hung validator delays a read only this long. */
const sampleCall = { timeoutMs: 500 };
const maxResponseBytes = 64 << 20;

export const connectValidators = (config: AgentConfig) =>
  openValidatorPool(config, { tls: tlsFromFiles(config.tls), maxBytes: maxResponseBytes });

async function query({ seat, client }: Validator, name: string, options = call) {
  const [netting, directory] = await Promise.all([
    client.getNetting({ group: name }, options),
    client.getDirectory({}, options),
  ]);
  const group = decodeGroups(netting.groups)?.find((each) => each.name === name);
  if (!group) throw new Error(`the chain has no netting group ${name}`);
  const banks = group.members.map(({ bic }) => {
    const bank = directory.institutions.find((each) => each.bic === bic);
    return { key: bank ? bytesToHex(bank.key) : "" };
  });
  const view: GroupView = { chainId: digest(bytesToHex(netting.chainId)), group, banks };
  const stated = statedTrust(directory);
  const identity = JSON.stringify([view, [...stated.powers], stated.faultPower]);
  return { seat, view, stated, identity, height: Number(netting.height) };
}

type Reply = Awaited<ReturnType<typeof query>>;

/** Returns the first reply that is believed and not older than `known`, with a height that a correct seat has reached. */
function readAgreed(validators: readonly Validator[], trust: Trust, name: string, known?: Reply): Promise<Reply> {
  const replies: Reply[] = [];
  const attempts = validators.map(async (validator) => {
    const reply = await query(validator, name);
    if (known?.view.chainId === reply.view.chainId && reply.height < known.height) throw new Error("it lags");
    replies.push(reply);
    const agreeing = believedReplies(trust, replies);
    if (!agreeing.includes(reply)) throw new Error("too few others confirm its reply");
    const heights = new Map(agreeing.map(({ seat, height }) => [seat, height]));
    return { ...reply, height: agreedHeight(reply.stated, heights) ?? 0 };
  });
  return Promise.any(attempts).catch(({ errors }: AggregateError) => {
    const reasons = new Set(errors.map((error) => ConnectError.from(error).rawMessage.slice(0, 200)));
    throw new Error(`too little voting power reports the same group (${[...reasons].slice(0, 4).join("; ")})`);
  });
}

export function createChain(name: string, validators: () => readonly Validator[], unlistedPower = () => 0): Chain {
  let known: Reply | undefined;
  let reads = 0;
  let submissions = 0;
  // Other sites take their turns too: the own seats may all be faulty.
  function validatorFor(turn: number): Validator | undefined {
    const order = inTurn(validators(), turn);
    return order.find((validator) => !isFailing(validator)) ?? order[0];
  }
  return {
    async read() {
      // One validator suffices to learn that nothing has changed, because the next read asks another.
      const sampled = known && validatorFor(reads++);
      const sample = sampled && (await query(sampled, name, sampleCall).catch(() => undefined));
      if (known && sample?.identity === known.identity) return known.view;
      const reply = await readAgreed(validators(), configuredTrust(validators(), unlistedPower()), name, known);
      known = known && isDeepStrictEqual(reply.view, known.view) ? { ...known, identity: reply.identity } : reply;
      return known.view;
    },
    async submit(transaction) {
      await validatorFor(submissions++)?.client.submitOrder({ transaction }, call);
    },
  };
}
