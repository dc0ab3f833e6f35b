/** Why the process of a service ended. Digests and recordings contain these values, so they cannot be reworded. */
export const exitedWith = (code: number): string => `exit code ${code}`

export const killedBy = (signal: string): string => `killed by ${signal}`

export const CLEAN_EXIT = exitedWith(0)
