/**
 * The key of a record whose document states a UETR. A cover has the UETR of its customer transfer, so each type puts
 * another digit in the place of the UUID's version. Whoever has only the record can put the 4 back.
 */

export const keyVersions = { "customer-transfer": 4, "institution-transfer": 6, "liquidity-transfer": 7 } as const;

const versions: readonly number[] = Object.values(keyVersions);

/** Returns the UETR behind a key, 16 bytes each; the key itself if it was derived from other references. */
export function statedUetrOf(key: Uint8Array): Uint8Array {
  const version = key[6]! >> 4;
  return version === 4 || !versions.includes(version) ? key : Uint8Array.from(key).with(6, (key[6]! & 0x0f) | 0x40);
}
