/** An async mutex: runs tasks one at a time in FIFO order, whether or not earlier ones fail. */
export type Mutex = <Result>(work: () => Promise<Result>) => Promise<Result>;

export function createMutex(): Mutex {
  let last: Promise<void> = Promise.resolve();
  return (work) => {
    const done = last.then(work);
    // Without the result: it may be large.
    const ended = () => {};
    last = done.then(ended, ended);
    return done;
  };
}
