/**
 * A remembered id as seven 32-bit words, in files, checkpoints and (without its height) a block's digest of ids
 * (docs/reference/formats.md): its 16 bytes, its tag, the low 32 bits of its height, its place. Institutions fit 16
 * bits, and the positions of payments and resolutions 18, which leaves 22 for `IdLocation.detail`.
 */
export const tagWord = 4;
export const heightWord = 5;
export const placeWord = 6;

/** Tags and places are returned as signed words, which V8 passes without allocating. */
export const tagOf = (kind: number, institution: number, detail = 0): number =>
  (kind << 24) | ((detail << 2) & 0xff_0000) | institution;
/** The bits of a tag that identify its id: kind and institution. */
export const identityMask = ~0xff_0000;

export const placeOf = (position: number, detail: number): number => (detail << 18) | position;
export const positionIn = (place: number): number => place & 0x3_ffff;
export const detailIn = (tag: number, place: number): number => ((tag & 0xff_0000) >>> 2) | (place >>> 18);

/** Marks ids whose record moved no money, in their detail above the receiver's account: a notice, or a number. */
export const noticeBit = 1 << 20;

/**
 * Returns the greatest height up to `newest` that has these low 32 bits. Ids that are kept together are fewer than
 * 2^32 blocks apart: that is 99 days at 500 blocks a second.
 */
export const fullHeight = (low: number, newest: number): number => newest - ((newest - low) >>> 0);
