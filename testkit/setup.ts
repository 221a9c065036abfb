/** Makes the vitest worker an ordinary parent for the processes that a suite starts. */

// Child processes must run as in production, without the worker's Node options and test variables.
process.execArgv = [];
for (const name of Object.keys(process.env))
  if (/^(VITEST.*|TEST|NODE_ENV|FORCE_TTY)$/.test(name)) delete process.env[name];

// vitest ends its worker with a signal, which would skip the exit listeners that kill leftover child processes.
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.once(signal, () => {
    process.emit("exit", 1);
    process.kill(process.pid, signal);
  });
