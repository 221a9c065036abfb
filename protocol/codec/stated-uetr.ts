/**
 * The id of a record whose document states a UETR. A cover has the UETR of its customer transfer, so each type puts
 * another digit in the place of the UUID's version. Whoever has only the record can put the 4 back.
 */

export const idVersions = { "customer-transfer": 4, "institution-transfer": 6, "liquidity-transfer": 7 } as const;

const versions: readonly number[] = Object.values(idVersions);

/** Returns the UETR behind an id, 16 bytes each; the id itself if it was derived from other references. */
export function statedUetrOf(id: Uint8Array): Uint8Array {
  const version = id[6]! >> 4;
  return version === 4 || !versions.includes(version) ? id : Uint8Array.from(id).with(6, (id[6]! & 0x0f) | 0x40);
}
