/** The public keys in `manifests/`. They are placeholders: nobody has their private halves. */

const prefixes: readonly string[] = [
  "231da2e5f25a3393",
  "e1a19b6c541a870a",
  "8a614008d261f781",
  "81a5572237dedec3",
  "bd8280140056524b",
  "bbba19f5c58f1742",
  "286e9991abdbaa8d",
  "fa52287e61020c48",
  "9cb49c718c949abb",
  "395857a97b419457",
  "a962452ace820509",
  "cc3fb923e33efffb",
  "fbc391998ee6cf6b",
  "735c39e7ab08224e",
  "95e7e01539fbf197",
  "312b7c9299c393ad",
  "0d9fc17de3f29efd",
  "e64caa941b6b0b92",
];

/** `key`: a public key, hexadecimal. */
export const isSampleKey = (key: string): boolean => prefixes.some((prefix) => key.startsWith(prefix));

/** How the key hashes of the banks' authorities in `manifests/` begin. No user holds their private keys. */
const authorityPrefixes: readonly string[] = [
  "04224ad0ee54990d",
  "11e10444a7741e6b",
  "4ee8cbfd141313a0",
  "db95fca9b0fa74d0",
];

/** `keyHash`: SHA-256 of an authority's public key (SubjectPublicKeyInfo, DER), hexadecimal. */
export const isSampleAuthority = (keyHash: string): boolean => authorityPrefixes.includes(keyHash.slice(0, 16));
