/**
 * Delivery against payment: an asset changes its owner when somebody proves that its price was paid in the swarm
 * (docs/integration/fabric.md). Owners are the channel's organizations.
 */

import { z } from "zod";

/** The part of fabric-shim's stub that is used. An absent key has an empty value. */
export interface Stub {
  getArgs(): string[];
  getCreator(): { readonly mspid: string };
  getState(key: string): Promise<Uint8Array>;
  putState(key: string, value: Uint8Array): Promise<void>;
  invokeChaincode(
    name: string,
    args: string[],
    channel: string,
  ): Promise<{ status: number; message?: string; payload?: Uint8Array }>;
}

const offerSchema = z.strictObject({
  /** The organization that gets the asset, whoever hands in the proof. */
  buyer: z.string().min(1),
  /**
   * Ties the offer to one payment. Otherwise any payment to the seller's bank would buy the asset. The seller draws it
   * at random, because a buyer could name that of a payment which has long settled.
   */
  uetr: z.uuidv4().lowercase(),
  /** BIC of the bank that must be paid. */
  payee: z.string().length(11),
  currency: z.string().length(3),
  /** Minor units. */
  amount: z.int().positive(),
});

interface Asset {
  readonly owner: string;
  readonly offer?: z.infer<typeof offerSchema>;
}

function check(condition: unknown, reason: string): asserts condition {
  if (!condition) throw new Error(reason);
}

/** Runs one transaction, and returns the asset as it is afterwards. `swarm`: the name of the swarm's chaincode. */
export async function invoke(stub: Stub, swarm: string): Promise<Asset> {
  const [name, id = "", argument = ""] = stub.getArgs();
  const stored = Buffer.from(await stub.getState(`asset/${id}`)).toString();
  const asset: Asset | undefined = stored ? JSON.parse(stored) : undefined;
  const caller = stub.getCreator().mspid;
  const store = (next: Asset) => stub.putState(`asset/${id}`, Buffer.from(JSON.stringify(next))).then(() => next);

  if (name === "Issue") {
    check(!asset, "the asset exists already");
    return store({ owner: caller });
  }
  check(asset, "there is no such asset");
  if (name === "Asset") return asset;
  if (name === "Offer") {
    check(asset.owner === caller, "only its owner can offer the asset");
    // If the seller could change an offer, it could keep both the asset and a payment that is on its way.
    check(!asset.offer, "the asset is on offer already");
    const offer = offerSchema.parse(JSON.parse(argument));
    // The offer reserves its UETR for ever, or the seller could spend the buyer's proof on a cheaper asset.
    check((await stub.getState(`uetr/${offer.uetr}`)).length === 0, "another offer has that UETR");
    await stub.putState(`uetr/${offer.uetr}`, Buffer.from(JSON.stringify(id)));
    return store({ ...asset, offer });
  }
  check(name === "Deliver", "the functions are Issue, Offer, Deliver and Asset");
  const { offer } = asset;
  check(offer, "the asset is not on offer");

  // The swarm's chaincode verifies the proof. The empty name is that of this channel.
  const answer = await stub.invokeChaincode(swarm, ["Payment", argument], "");
  check(answer.status === 200, answer.message ?? "the proof was not verified");
  const payment = JSON.parse(Buffer.from(answer.payload!).toString());
  check(["customer-transfer", "institution-transfer"].includes(payment.type), "the payment is no credit transfer");
  check(payment.creditor === offer.payee, `the payment went to ${payment.creditor}, not to ${offer.payee}`);
  check(payment.debtor !== offer.payee, "the payment only moved the payee's own money between its accounts");
  check(payment.currency === offer.currency && payment.amount >= offer.amount, "the payment does not cover the price");
  check(payment.uetr === offer.uetr, "the payment does not have the offer's UETR");
  // This ends the offer. Of two transactions that have both read it, Fabric commits only one.
  return store({ owner: offer.buyer });
}
