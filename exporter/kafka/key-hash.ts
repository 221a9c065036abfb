const multiplier = 0x5bd1e995;
const seed = 0x9747b28c;

/**
 * Returns the 31 bits of MurmurHash2 by which Java's producer picks a partition. The library's
 * `compatibilityPartitioner` gives the same, but with BigInts that grow with the key, which led the exporter's profile.
 */
export function keyHash(key: Buffer): number {
  const rest = key.length % 4;
  let hash = seed ^ key.length;
  for (let at = 0; at < key.length - rest; at += 4) {
    const word = Math.imul(key.readInt32LE(at), multiplier);
    hash = Math.imul(hash, multiplier) ^ Math.imul(word ^ (word >>> 24), multiplier);
  }
  if (rest > 0) hash = Math.imul(hash ^ key.readUIntLE(key.length - rest, rest), multiplier);
  hash = Math.imul(hash ^ (hash >>> 13), multiplier);
  return (hash ^ (hash >>> 15)) & 0x7fffffff;
}
