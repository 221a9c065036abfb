/** How a pod starts one of the image's programs. */

/** On SIGUSR1 Node would open a debugger without authentication, which every container of the pod can reach. */
export const noDebugger = "--disable-sigusr1";

export const commandOf = (program: string): string[] => ["node", noDebugger, `/app/${program}.mjs`];
