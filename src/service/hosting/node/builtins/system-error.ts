/** Creates operating system errors, such as ENOENT, in the form in which Node would report them on Linux. */
import { getSystemErrorMap } from 'node:util'
import { FURTHER_ERRNO, OS_CONSTANTS } from './linux-constants.ts'

/** The errors that libuv defines itself, such as EOF, have the same numbers on every host. */
const texts = new Map(
  [...getSystemErrorMap()].map(([onHost, [code, text]]) => {
    const errno = -(OS_CONSTANTS.errno[code] ?? FURTHER_ERRNO[code] ?? -onHost)
    return [code, { errno, onHost, text }] as const
  }),
)

/** Returns libuv's negative number for an error code on Linux. */
const errnoOf = (code: string): number => texts.get(code)?.errno ?? -1

/** Returns the host's number, from which Node's own `net` creates an error. `withLinuxErrno` corrects that error. */
export const statusOf = (code: string): number => texts.get(code)?.onHost ?? -1

export function withLinuxErrno<T>(error: T): T {
  const { code = '', errno } = Object(error) as NodeJS.ErrnoException
  const known = texts.get(code)
  return known !== undefined && errno === known.onHost ? Object.assign(error as T & {}, { errno: known.errno }) : error
}

const errorMap = () => new Map([...texts].map(([code, { errno, text }]) => [errno, [code, text]] as const))
const described = (errno: number, part: 0 | 1): string =>
  errorMap().get(errno)?.[part] ?? `Unknown system error ${errno}`

/** The functions of `node:util` that explain error numbers. */
export const SYSTEM_ERRORS = {
  getSystemErrorMap: errorMap,
  getSystemErrorName: (errno: number) => described(errno, 0),
  getSystemErrorMessage: (errno: number) => described(errno, 1),
}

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
