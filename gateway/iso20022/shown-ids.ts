/**
 * What outputs show in place of the ledger's id of a transaction, and the way back for inputs. The ledger's id looks
 * like a UETR, but is one only for a pacs.008 that states it, so no output has it under that name or in that form.
 */
import { originalIdOf } from "../../protocol/codec/follow-up.ts";
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import { statedUetrOf } from "../../protocol/codec/stated-uetr.ts";
import { idOfStatedUetr } from "./payment-ids.ts";
import { isUetr, uuidFromBytes, uuidToBytes } from "./uetr.ts";

export interface ShownIds {
  /** The UETR that its document states. A return or a notice states that of its original. */
  readonly uetr?: string | undefined;
  /** 32 hexadecimal digits. Only a transaction without a UETR of its own has them. */
  readonly paymentId?: string | undefined;
}

/** `id`: the ledger's, as a UUID. `quoted`: the UETR of its original, which may be any text of a sender. */
export function shownIds(id: string | undefined, quoted = ""): ShownIds {
  if (id !== undefined && isUetr(id)) return { uetr: id };
  const own = id ? statedUetrOf(uuidToBytes(id)) : undefined;
  if (own) return { uetr: uuidFromBytes(own) };
  return { uetr: isUetr(quoted) ? quoted : undefined, paymentId: id ? id.replaceAll("-", "") : undefined };
}

/** The refusal of a whole file has zeros in the place of its id, and a reorder has the pending id of its payment. */
export const hasOwnId = ({ refused, type, uetr }: PaymentRecord): boolean =>
  refused ? uetr.some(Boolean) : type !== "reorder";

/** The same for a record, where the original that the ledger vouches for counts before what the sender has quoted. */
export function shownIdsOf(
  record: PaymentRecord,
  fields?: { readonly statedUetr?: string | undefined; readonly hiddenUetr?: string | undefined },
): ShownIds {
  const hasId = hasOwnId(record);
  const id = hasId ? uuidFromBytes(record.uetr) : fields?.hiddenUetr;
  if (id && record.type !== "return" && record.type !== "notice") return shownIds(id);
  const original = originalIdOf(record);
  const { uetr } = original ? shownIds(uuidFromBytes(original)) : shownIds(undefined, fields?.statedUetr);
  return { uetr, paymentId: id?.replaceAll("-", "") };
}

/** Returns the one text by which a transaction is asked for again. */
export const handleOf = ({ uetr, paymentId }: ShownIds): string | undefined => paymentId ?? uetr;

/** The messages that have a UETR of their own. Without a type, a UETR names the first of them that is known. */
export const UETR_KINDS = ["pacs.008", "pacs.009", "camt.050"] as const;
export type UetrKind = (typeof UETR_KINDS)[number];

/** An id in the ledger, as a UUID, with the type of message if that follows from it. */
export interface LedgerId {
  readonly uetr: string;
  readonly kind?: UetrKind | undefined;
}

const ID = /^(?:[0-9a-f]{32}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i;

/** Returns the ledger's ids that a UETR or a `paymentId` may stand for; none if the text is neither. */
export function ledgerIdsOf(text: string, type?: UetrKind): readonly LedgerId[] {
  // A refused record without an id has zeros in its place.
  if (!ID.test(text) || !/[^0-]/.test(text)) return [];
  const uuid = uuidFromBytes(Buffer.from(text.replaceAll("-", ""), "hex"));
  if (!isUetr(uuid)) return [{ uetr: uuid }];
  return (type ? [type] : UETR_KINDS).map((kind) =>
    kind === "pacs.008" ? { uetr: uuid } : { uetr: idOfStatedUetr(kind, uuid), kind },
  );
}

export const NO_UETR = "this is neither a UETR nor a paymentId";
