/** How many shards and webhooks one set of gateways can serve. The operator asks before it configures them. */

/** Characters of a chain's place in a cursor, without name and lanes: separators, prefix, and 18 digits for 10^11 blocks. */
const PLACE_LENGTH = 29;
/** Of all places without their lanes. It fits the 8 KiB that proxies allow a URL, and with all lanes our 16 KiB. */
export const MAX_PLACES_LENGTH = 7_000;
/** On a webhooks' Lease: a JSON object with a record for each cursor, whose name begins with its bank's BIC and `/`. */
export const CURSORS_ANNOTATION = "validatorswarm.io/webhook-cursors";
/** A Lease's annotations may have 256 KiB. */
export const MAX_ANNOTATION_LENGTH = 240_000;
/** Most characters that `encodeRecords` needs for a record, without its shard's name. */
const SHORT_RECORD_LENGTH = 112;

const lengthWith = (each: number, names: readonly string[]) =>
  names.reduce((sum, name) => sum + name.length + each, each);

/** Returns for how many banks one Lease holds the cursors, beside these shards. */
export const maxWebhooks = (names: readonly string[]): number =>
  names.length === 0
    ? Number.POSITIVE_INFINITY
    : Math.floor(MAX_ANNOTATION_LENGTH / (2 * lengthWith(SHORT_RECORD_LENGTH, names)));

/**
 * Returns why gateways have no room for these shards; undefined if they have. A feed's cursor has a place for each
 * chain, and the Lease two records for each bank and chain. `leased`: the banks whose cursors the Lease holds.
 */
export function checkRoomForShards(
  names: readonly string[],
  leased: readonly { readonly webhook?: { readonly url?: string | undefined } | undefined }[],
): string | undefined {
  if (lengthWith(PLACE_LENGTH, names) > MAX_PLACES_LENGTH)
    return `shards: a feed's cursor has ${MAX_PLACES_LENGTH} characters, and each shard takes ${PLACE_LENGTH} and its name. Use fewer shards or shorter names.`;
  if (leased.filter(({ webhook }) => webhook?.url).length > maxWebhooks(names))
    return `institutions: with these shards, one Lease holds the cursors of ${maxWebhooks(names)} webhooks. Serve the other banks from another group of gateways.`;
  return undefined;
}
