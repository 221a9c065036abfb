/** Remembers the results of pure functions. For arguments that come from outside, use the bounded `cache.ts` instead. */

type Compute<Argument, Value> = (argument: Argument) => Value;

interface Results<Argument, Value> {
  get(argument: Argument): Value | undefined;
  set(argument: Argument, value: Value): unknown;
}

function remember<Argument, Value>(known: Results<Argument, Value>, compute: Compute<Argument, Value>) {
  return (argument: Argument): Value => {
    const earlier = known.get(argument);
    if (earlier !== undefined) return earlier;
    const value = compute(argument);
    known.set(argument, value);
    return value;
  };
}

/** Keeps every result other than `undefined` for ever, so the possible arguments must be few. */
export const memoize = <Argument, Value>(compute: Compute<Argument, Value>): Compute<Argument, Value> =>
  remember(new Map(), compute);

/** Keeps a result for as long as its argument lives. That object must not change afterwards. */
export const memoizeWeakly = <Argument extends object, Value>(
  compute: Compute<Argument, Value>,
): Compute<Argument, Value> => remember(new WeakMap(), compute);
