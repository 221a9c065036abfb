/**
 * Fits claims to the size that the spec asks for, as far as Kubernetes can: a volume grows, and a request that was not
 * met can be lowered. For anything else it says what a person can do. Sizes are in bytes.
 */

export interface ObservedClaim {
  readonly name: string;
  /** "" when it has none. */
  readonly storageClass: string;
  /** StorageClass that the spec named when it was made; undefined for the default class. */
  readonly askedClass?: string | undefined;
  readonly requested: number;
  /** Size of its volume; undefined until it is bound to one. */
  readonly capacity: number | undefined;
  /** Whether the operator has made the present request. A person's request is never lowered. */
  readonly isOwnRequest: boolean;
  /** The storage driver's message on why the volume does not grow; "" without one. */
  readonly resizeError: string;
}

export interface WantedClaims {
  readonly size: number;
  /** Undefined for the default class, and accepts any volume that exists. */
  readonly storageClass: string | undefined;
  /** What the spec leaves to a default. Existing volumes may be larger than a default, or of another class. */
  readonly defaults?: { readonly size?: boolean; readonly storageClass?: boolean };
  /** How a person gets new volumes in place of these, as a sentence. */
  readonly howToReplace: string;
}

export interface ResizePlan {
  /** New requests, by claim. */
  readonly requests: ReadonlyMap<string, number>;
  /** Why the claims stay different from the spec, in sentences. */
  readonly obstacles: readonly string[];
}

const mebibyte = 2 ** 20;
/** The API server accepts a lowered request only if it stays above the volume's capacity. */
const margin = mebibyte;

/** Plans the claims that one field of the spec describes. */
export function planResize(claims: readonly ObservedClaim[], wanted: WantedClaims): ResizePlan {
  const requests = new Map<string, number>();
  for (const claim of claims) {
    const request = nextRequest(claim, wanted.size);
    if (request !== claim.requested) requests.set(claim.name, request);
  }
  const resting = claims.filter(({ name }) => !requests.has(name));
  const obstacles = [
    ...resting.flatMap((claim) => describeFailure(claim, wanted) ?? []).slice(0, 1),
    ...describeMismatch(claims, requests, wanted),
  ];
  return { requests, obstacles };
}

function nextRequest({ requested, capacity, isOwnRequest }: ObservedClaim, size: number): number {
  // The request of an unbound claim cannot change.
  if (capacity === undefined) return requested;
  if (requested <= size) return size;
  return isOwnRequest ? Math.min(requested, Math.max(size, capacity + margin)) : requested;
}

function describeFailure({ name, requested, capacity, resizeError }: ObservedClaim, { size }: WantedClaims) {
  if (capacity === undefined || capacity >= size || resizeError === "") return undefined;
  return `${name} has not grown to ${formatSize(requested)}: ${resizeError} ${howToWithdraw(capacity)}`;
}

export const howToWithdraw = (capacity: number) => `To withdraw the size, set it back to ${formatSize(capacity)}.`;

/** Whether a claim without a volume waits for another class than the wanted one, where undefined is the default. */
export function awaitsOtherClass(
  {
    askedClass,
    storageClass,
  }: { readonly askedClass?: string | undefined; readonly storageClass?: string | undefined },
  wanted: string | undefined,
): boolean {
  return wanted === undefined ? askedClass !== undefined : (askedClass ?? storageClass) !== wanted;
}

function describeMismatch(claims: readonly ObservedClaim[], requests: ResizePlan["requests"], wanted: WantedClaims) {
  const { size, storageClass, defaults, howToReplace } = wanted;
  const hasOtherClass = (claim: ObservedClaim) => storageClass !== undefined && claim.storageClass !== storageClass;
  const isLarger = ({ name, requested }: ObservedClaim) => (requests.get(name) ?? requested) > size + margin;
  const bound = claims.filter(({ capacity }) => capacity !== undefined);
  const unbound = claims.find(
    (claim) => !bound.includes(claim) && (awaitsOtherClass(claim, storageClass) || isLarger(claim)),
  );
  if (unbound)
    return [
      `${unbound.name} has no volume yet, and cannot change what it asks for. Nothing is lost with it. ${howToReplace}`,
    ];
  const misplaced = defaults?.storageClass ? undefined : bound.find(hasOtherClass);
  if (misplaced)
    return [
      `${misplaced.name} keeps its StorageClass "${misplaced.storageClass}". Set the class back, or replace the volume. ${howToReplace}`,
    ];
  // Some may be larger than others: a person has grown them, or only they reached a size that was withdrawn.
  const [first] = bound;
  if (!first || defaults?.size || !bound.every(isLarger)) return [];
  const has = formatSize(
    Math.min(...bound.map(({ requested, capacity = requested }) => Math.min(requested, capacity))),
  );
  return [
    `${first.name} cannot shrink to ${formatSize(size)}. Set the size back to ${has} or more, or replace the volume. ${howToReplace}`,
  ];
}

const units: Readonly<Record<string, number>> = {
  Pi: 2 ** 50,
  P: 1e15,
  Ti: 2 ** 40,
  T: 1e12,
  Gi: 2 ** 30,
  G: 1e9,
  Mi: 2 ** 20,
  M: 1e6,
  Ki: 2 ** 10,
  k: 1e3,
  "": 1,
  m: 1e-3,
};

/** Bytes of a quantity as an API server or a storage driver writes it; undefined for any other text. */
export function parseSize(quantity: string): number | undefined {
  const [, amount, unit = ""] = /^([0-9]+(?:\.[0-9]+)?)([A-Za-z]{0,2})$/.exec(quantity) ?? [];
  const scale = units[unit];
  return amount === undefined || scale === undefined ? undefined : Math.ceil(Number(amount) * scale);
}

/** A quantity in the largest unit that divides it. */
export function formatSize(bytes: number): string {
  const [unit = "", scale = 1] = Object.entries(units).find(([, each]) => bytes % each === 0) ?? [];
  return `${bytes / scale}${unit}`;
}
