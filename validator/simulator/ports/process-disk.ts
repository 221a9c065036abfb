/** A process's view of its disk. Syncs take virtual time, and calls after the process died have no effect. */
import { type Disk, DiskError, type DiskFile } from "../../storage/disk-interface.ts";
import type { SimWorld } from "./sim-clock.ts";
import { costs, type SimProcess } from "./sim-host.ts";

/** `delay`: returns the milliseconds before each sync. */
export function processDisk(
  disk: Disk,
  world: SimWorld,
  process: SimProcess,
  delay: () => number,
  alive: () => boolean,
): Disk {
  const wait = () =>
    new Promise<void>((resolve) => {
      const milliseconds = delay();
      const finish = () => process.run(costs.sync, resolve);
      if (milliseconds > 0) world.schedule(milliseconds, finish);
      else finish();
    });
  const ifAlive = <T>(path: string, call: () => T): T => {
    if (!alive()) throw new DiskError("other", path, "the process is dead");
    return call();
  };
  const fileOf = (file: DiskFile): DiskFile => {
    const { path } = file;
    return {
      path,
      size: async () => ifAlive(path, () => file.size()),
      append: async (chunks) => ifAlive(path, () => file.append(chunks)),
      sync: async () => {
        await wait();
        await ifAlive(path, () => file.sync());
      },
      read: async (offset, length) => ifAlive(path, () => file.read(offset, length)),
      readSync: (offset, into) => ifAlive(path, () => file.readSync(offset, into)),
      truncate: async (length) => ifAlive(path, () => file.truncate(length)),
      inPlace: () => file.inPlace(),
      close: () => file.close(),
    };
  };
  return {
    open: async (path, options) => fileOf(await ifAlive(path, () => disk.open(path, options))),
    exists: async (path) => ifAlive(path, () => disk.exists(path)),
    list: async (path) => ifAlive(path, () => disk.list(path)),
    rename: async (from, to) => ifAlive(from, () => disk.rename(from, to)),
    remove: async (path) => ifAlive(path, () => disk.remove(path)),
    makeDirectory: async (path) => ifAlive(path, () => disk.makeDirectory(path)),
    removeDirectory: async (path) => ifAlive(path, () => disk.removeDirectory(path)),
    syncDirectory: async (path) => ifAlive(path, () => disk.syncDirectory(path)),
    free: async () => ifAlive("/", () => disk.free()),
  };
}
