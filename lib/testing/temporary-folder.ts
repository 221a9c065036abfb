import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, onTestFinished } from "vitest";

function createFolder(removeAfter: (remove: () => void) => void): string {
  const folder = mkdtempDisposableSync(join(tmpdir(), "swarm-test-"));
  removeAfter(() => folder.remove());
  return folder.path;
}

/** Returns an empty folder that is removed after the running test. Call it in a test or in `beforeEach`. */
export const temporaryFolder = (): string => createFolder(onTestFinished);

/** Returns an empty folder that is removed after the file's tests. Call it at the top of the file. */
export const sharedFolder = (): string => createFolder(afterAll);
