/** Ensures one process for each volume, because two that sign with one key would equivocate. */
import { createServer } from "node:net";

/**
 * Locks a volume, identified by its file system's number, for the life of this process. Returns false if another
 * process on this machine (precisely: in this network namespace) holds it. The kernel releases the lock when the
 * process ends for any reason. Only Linux has such names; elsewhere nothing is locked.
 */
export function lockVolume(volume: { readonly dev: number; readonly ino: number }): Promise<boolean> {
  if (process.platform !== "linux") return Promise.resolve(true);
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(false) : reject(error),
    );
    // A leading zero byte makes this a name in the abstract namespace and not a file.
    server.listen(`\0validator-swarm/volume/${volume.dev}/${volume.ino}`, () => {
      server.unref();
      resolve(true);
    });
  });
}
