/** Reads the group from validators, and submits its cycles. */
import { readFileSync } from "node:fs";
import { type Client, ConnectError, createClient } from "@connectrpc/connect";
import { bytesToHex } from "@noble/hashes/utils.js";
import { createValidatorTransport } from "../client/transport.ts";
import { parseTrustStore } from "../lib/net/certificate-revocation.ts";
import { createSession } from "../lib/net/http2-session.ts";
import { hybridOnly } from "../lib/net/key-exchange.ts";
import { type Digest, digest } from "../protocol/consensus/types.ts";
import { decodeGroups, type NettingGroup } from "../protocol/netting/group.ts";
import { SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import type { AgentConfig } from "./config.ts";

export interface GroupView {
  readonly chainId: Digest;
  readonly group: NettingGroup;
  /** By member. `key`: the bank's current key, in hexadecimal. */
  readonly banks: readonly { readonly key: string; readonly suspended: boolean }[];
}

export interface Chain {
  /** Returns the same object while nothing has changed. Rejects if the group is unknown. */
  read(): Promise<GroupView>;
  /** Sends the transaction to the next validator in turn. Rejects with its error. */
  submit(transaction: Uint8Array): Promise<void>;
}

export interface Validator {
  readonly seat: string;
  readonly client: Pick<Client<typeof SettlementService>, "getNetting" | "getDirectory" | "submitNetting">;
}

const call = { timeoutMs: 5_000 };
/** A hung validator delays a read only this long. */
const sampleCall = { timeoutMs: 500 };
const maxResponseBytes = 64 << 20;

/** Each connection reads the TLS files again, so that renewed certificates are used. */
export function connectValidators({ validators, tls }: Pick<AgentConfig, "validators" | "tls">) {
  const read = (file: string) => readFileSync(file, "utf8");
  const options = () =>
    tls ? { ...hybridOnly, cert: read(tls.cert), key: read(tls.key), ...parseTrustStore(read(tls.ca)) } : {};
  return validators.map(({ seat, url }) => {
    const session = createSession(url, options);
    const client = createClient(SettlementService, createValidatorTransport(url, session, maxResponseBytes));
    return { seat, client, close: session.end };
  });
}

async function query({ client }: Validator, name: string, options = call) {
  const [netting, { institutions }] = await Promise.all([
    client.getNetting({ group: name }, options),
    client.getDirectory({}, options),
  ]);
  const group = decodeGroups(netting.groups)?.find((each) => each.name === name);
  if (!group) throw new Error(`the chain has no netting group ${name}`);
  const banks = group.members.map(({ bic }) => {
    const bank = institutions.find((each) => each.bic === bic);
    return { key: bank ? bytesToHex(bank.key) : "", suspended: bank?.suspended ?? true };
  });
  const view: GroupView = { chainId: digest(bytesToHex(netting.chainId)), group, banks };
  return { view, identity: JSON.stringify(view), height: Number(netting.height) };
}

type Reply = Awaited<ReturnType<typeof query>>;

/** Returns the first reply, not older than `known`, on which at least a third of the seats agree. */
function quorumRead(validators: readonly Validator[], name: string, known: Reply | undefined): Promise<Reply> {
  const needed = Math.ceil(new Set(validators.map(({ seat }) => seat)).size / 3);
  const tally = new Map<string, Map<string, number>>();
  const replies = validators.map(async (validator) => {
    const reply = await query(validator, name);
    if (known?.view.chainId === reply.view.chainId && reply.height < known.height) throw new Error("it lags");
    const heights = (tally.get(reply.identity) ?? new Map<string, number>()).set(validator.seat, reply.height);
    tally.set(reply.identity, heights);
    if (heights.size < needed) throw new Error("too few others confirm its reply");
    return { ...reply, height: Math.min(...heights.values()) };
  });
  return Promise.any(replies).catch(({ errors }: AggregateError) => {
    const reasons = new Set(errors.map((error) => ConnectError.from(error).rawMessage.slice(0, 200)));
    throw new Error(`no ${needed} seats report the same group (${[...reasons].slice(0, 4).join("; ")})`);
  });
}

export function createChain(name: string, validators: () => readonly Validator[]): Chain {
  let known: Reply | undefined;
  let [reads, submissions] = [0, 0];
  const inTurn = (turn: number) => validators()[turn % validators().length];
  return {
    async read() {
      // One validator suffices to learn that nothing has changed, because the next read asks another.
      const sampled = known && inTurn(reads++);
      const sample = sampled && (await query(sampled, name, sampleCall).catch(() => undefined));
      if (known && sample?.identity === known.identity) return known.view;
      const reply = await quorumRead(validators(), name, known);
      if (reply.identity !== known?.identity) known = reply;
      return known.view;
    },
    async submit(transaction) {
      await inTurn(submissions++)?.client.submitNetting({ transaction }, call);
    },
  };
}
