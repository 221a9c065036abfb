/** Reads by file descriptor, which costs less than a `FileHandle` where files are many and small. */
import fs from "node:fs";

/** Returns `length` bytes from `position` on, or fewer if the file ends before. Rejects with the system's error. */
export async function readAt(descriptor: number, position: number, length: number): Promise<Uint8Array> {
  const into = new Uint8Array(length);
  let done = 0;
  while (done < length) {
    const got = await readSome(descriptor, into, done, position + done);
    if (got === 0) return into.subarray(0, done);
    done += got;
  }
  return into;
}

/** It looks `fs.read` up at each call, because chaos experiments replace that function in a running process. */
function readSome(descriptor: number, into: Uint8Array, at: number, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.read(descriptor, into, at, into.length - at, position, (error, got) => (error ? reject(error) : resolve(got)));
  });
}
