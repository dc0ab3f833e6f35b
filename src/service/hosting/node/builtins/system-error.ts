/** Creates operating system errors, such as ENOENT, in the form in which Node would report them to a service. */
import { getSystemErrorMap } from 'node:util'

const texts = new Map([...getSystemErrorMap()].map(([errno, [code, text]]) => [code, { errno, text }] as const))

/** Returns libuv's negative number for an error code. */
export const errnoOf = (code: string): number => texts.get(code)?.errno ?? -1

/** Creates an error in the style of `node:net`. `target` is the subject of the call, such as an address. */
export function systemError(code: string, syscall: string, target?: string): NodeJS.ErrnoException {
  const message = `${syscall} ${code}${target === undefined ? '' : ` ${target}`}`
  return Object.assign(new Error(message), { errno: errnoOf(code), code, syscall })
}

/** Creates an error in the style of `node:fs`, whose message includes a description and the paths. */
export function fileError(code: string, syscall: string, path?: string, dest?: string): NodeJS.ErrnoException {
  const { errno, text } = texts.get(code) ?? { errno: -1, text: 'unknown error' }
  const paths = (path === undefined ? '' : ` '${path}'`) + (dest === undefined ? '' : ` -> '${dest}'`)
  const error = Object.assign(new Error(`${code}: ${text}, ${syscall}${paths}`), { errno, code, syscall })
  return Object.assign(error, path === undefined ? {} : { path }, dest === undefined ? {} : { dest })
}
