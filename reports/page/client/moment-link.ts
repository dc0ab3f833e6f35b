/** Addresses of moments: `#t=3044900`, in microseconds, and `&m=17` for a chosen message. */

export interface CursorPosition {
  readonly time: number
  /** -1: none. */
  readonly message: number
}

export function parseHash(hash: string): CursorPosition | null {
  const match = /^#t=(\d{1,15})(?:&m=(\d+))?$/.exec(hash)
  return match && { time: Number(match[1]), message: Number(match[2] ?? -1) }
}

export const hashOf = ({ time, message }: CursorPosition): string => `#t=${time}${message < 0 ? '' : `&m=${message}`}`
