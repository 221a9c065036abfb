/**
 * The id of a record whose document states a UETR. A cover has the UETR of its customer transfer, so each type puts
 * another digit in the place of the UUID's version. Whoever has only the record can put the 4 back.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { toHex } from "./binary-reader-writer.ts";

export const idVersions = { "customer-transfer": 4, "institution-transfer": 6, "liquidity-transfer": 7 } as const;

const versions: readonly number[] = Object.values(idVersions);

/** Returns the UETR behind an id, 16 bytes each; undefined if the id was derived from other references. */
export function statedUetrOf(id: Uint8Array): Uint8Array | undefined {
  const version = id[6]! >> 4;
  const hasUuidVariant = id[8]! >> 6 === 2;
  if (!hasUuidVariant || !versions.includes(version)) return undefined;
  return version === 4 ? id : Uint8Array.from(id).with(6, (id[6]! & 0x0f) | 0x40);
}

/** Returns how audit reports and exports name the payment with an id: by its UETR or, without one, by the id. */
export const uetrOrId = (id: Uint8Array): Uint8Array => statedUetrOf(id) ?? id;

/** The same, hexadecimal. */
export const auditNameOf = (id: string): string => toHex(uetrOrId(hexToBytes(id)));

const types = Object.keys(idVersions) as (keyof typeof idVersions)[];

/** Returns the type of the record with an id; undefined if the id was derived from other references. */
export const typeOfId = (id: Uint8Array) => statedUetrOf(id) && types.find((type) => idVersions[type] === id[6]! >> 4);
