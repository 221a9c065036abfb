/**
 * The institutions' public keys on the chain. No certificate proves a validator's answer, so the keys only serve to
 * tell people of a wrong Secret, and never decide an action.
 */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import type { GetDirectoryResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";

/** Public keys, hexadecimal, by BIC. */
type Keys = ReadonlyMap<string, string>;

/** Enough that one validator which lies or lags is outvoted. */
const maxAsked = 3;

/** Leaves out suspended institutions, for which nobody has to sign. */
export const institutionKeysIn = ({ institutions }: GetDirectoryResponse): Keys =>
  new Map(institutions.flatMap(({ bic, key, suspended }) => (suspended ? [] : [[bic, toHex(key)] as const])));

/** Returns the entries that most of the validators that were asked name alike. One that fails names none. */
export async function askMajority(validators: readonly (() => Promise<Keys>)[]): Promise<Keys> {
  const answers = await Promise.all(validators.slice(0, maxAsked).map((ask) => ask().catch((): Keys => new Map())));
  const isAgreed = ([bic, key]: readonly [string, string]) =>
    2 * answers.filter((answer) => answer.get(bic) === key).length > answers.length;
  return new Map(answers.flatMap((answer) => [...answer]).filter(isAgreed));
}
