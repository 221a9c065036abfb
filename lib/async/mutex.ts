/** Does work one piece after the other, in the order in which it came, whether earlier pieces fail or not. */
export type Sequence = <Result>(work: () => Promise<Result>) => Promise<Result>;

export function createSequence(): Sequence {
  let last: Promise<void> = Promise.resolve();
  return (work) => {
    const done = last.then(work);
    // Without the result: it may be large.
    const ended = () => {};
    last = done.then(ended, ended);
    return done;
  };
}
