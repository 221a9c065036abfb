/** Resolves with the first result that is wanted, alone, without waiting for the others; else with all results. */
export function untilFirst<T>(tasks: readonly Promise<T>[], isWanted: (result: T) => boolean): Promise<readonly T[]> {
  return new Promise((resolve, reject) => {
    for (const task of tasks) task.then((result) => isWanted(result) && resolve([result])).catch(reject);
    Promise.all(tasks).then(resolve, reject);
  });
}
