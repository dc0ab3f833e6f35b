/** Logs in to each kind of database with nothing but a socket, so that any user and both runtimes can run it. */
import { connect, type NetConnectOpts } from 'node:net'

const padded = (text: string, length: number): string => text.padEnd(length, '\0')

/** A login or a first command, and what only an accepted client reads. */
const LOGINS = {
  postgres: ['\0\0\0\x17\0\x03\0\0user\0postgres\0\0', 'Z\0\0\0\x05I'],
  redis: ['*1\r\n$4\r\nPING\r\n', '+PONG'],
  mongodb: [
    `${padded('\x33', 12)}${padded('\xdd\x07', 9)}\x1e\0\0\0\x10ping\0\x01\0\0\0\x02$db\0\x06\0\0\0admin\0\0`,
    'ok\0',
  ],
  mysql: [`\x3c\0\0\x01${padded('\x01\x82\x08\0\0\0\0\x01\x2d', 32)}root\0\0mysql_native_password\0`, '\0\0\x02\0\0\0'],
} as const

export type Database = keyof typeof LOGINS
export type Target = readonly [Database, NetConnectOpts]

/** @returns `accepted`, `closed`, or the code of an error */
export function logIn([database, address]: Target): Promise<string> {
  const [request, acceptance] = LOGINS[database]
  const socket = connect(address).setEncoding('latin1')
  let received = ''
  return new Promise<string>(resolve => {
    socket.once(database === 'mysql' ? 'data' : 'connect', () => socket.write(request, 'latin1'))
    socket.on('data', text => (received += text).includes(acceptance) && resolve('accepted'))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code!)).on('close', () => resolve('closed'))
  }).finally(() => socket.destroy())
}
