/** The names of the znodes that hold the quotas and credentials of users, clients and addresses (Sanitizer). */
import { asReadBack } from '../../../base/text/utf8.ts'
import { CLIENT_ID, IP, type QuotaEntityPart, USER } from '../../metadata/client-quota-image.ts'
import { type ConfigEntityType, DEFAULT_ENTITY } from './paths.ts'

export interface ConfigEntity {
  readonly type: ConfigEntityType
  /** Sanitized. */
  readonly name: string
}

/** Stands between a user and one of its clients. */
export const CLIENTS = '/clients/'

/** null: the default entity. */
export function sanitize(name: string | null): string {
  if (name === null) return DEFAULT_ENTITY
  const escape = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`
  return encodeURIComponent(asReadBack(name)).replace(/[!'()*~]/g, escape)
}

export function desanitize(name: string): string | null {
  return name === DEFAULT_ENTITY ? null : decodeURIComponent(name)
}

/** Of an entity of the type `users`, `clients` or `ips`. */
export function quotaEntityOf({ type, name }: ConfigEntity): QuotaEntityPart[] {
  const types = type === 'users' ? [USER, CLIENT_ID] : [type === 'ips' ? IP : CLIENT_ID]
  return name.split(CLIENTS).map((part, index) => ({ entityType: types[index]!, entityName: desanitize(part) }))
}
