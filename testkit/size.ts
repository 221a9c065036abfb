/** Whether this is `npm run verify -- --long`. */
export const isLong = process.env["VERIFY_LONG"] === "1";

/** Selects a scenario's size: `usual` fits the ten minutes that `npm run verify` gives a file, and `long` runs nightly. */
export const sized = <Size>(sizes: { readonly usual: Size; readonly long: Size }): Size =>
  isLong ? sizes.long : sizes.usual;

/** The note with which a scenario that only the nightly sizes have skips itself: `skip(!isLong, needsLong)`. */
export const needsLong = "needs --long";
