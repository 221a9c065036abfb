import { createSequence, type Sequence } from "./mutex.ts";

/** Does an institution's work one piece after the other. Those of other institutions do not wait for it. */
export type OneAtATime = <Result>(institution: number, work: () => Promise<Result>) => Promise<Result>;

export function createOneAtATime(): OneAtATime {
  const own = new Map<number, Sequence>();
  return (institution, work) => {
    const sequence = own.get(institution) ?? createSequence();
    own.set(institution, sequence);
    return sequence(work);
  };
}
