/** Replaces all environment variables of this thread. */

/** Assigning a new object to `process.env` would not change the variables of the real process. */
export function setVariables(env: NodeJS.ProcessEnv): void {
  for (const name of new Set([...Object.keys(process.env), ...Object.keys(env)])) {
    if (env[name] === undefined) delete process.env[name]
    else if (process.env[name] !== env[name]) process.env[name] = env[name]
  }
}
