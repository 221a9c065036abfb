import { createMutex, type Mutex } from "./mutex.ts";

/** A mutex per institution: serializes its work without blocking other institutions. */
export type KeyedMutex = <Result>(institution: number, work: () => Promise<Result>) => Promise<Result>;

export function createKeyedMutex(): KeyedMutex {
  const mutexes = new Map<number, Mutex>();
  return (institution, work) => {
    const mutex = mutexes.get(institution) ?? createMutex();
    mutexes.set(institution, mutex);
    return mutex(work);
  };
}
