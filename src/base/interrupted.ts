/** The error with which a run ends when the signal of its campaign has stopped it. */
export const INTERRUPTED = new Error('interrupted')
