/**
 * `pg_cancel_backend` and `pg_terminate_backend`. The processes cannot send signals, and an idle session may have no
 * process. So these functions are replaced by ones that ask the server, with a notice that no client gets.
 */
import { errorFields, type Message } from './protocol.ts'

/** The setting with the ids of all sessions. */
export const SESSIONS_SETTING = 'kafka_trial.sessions'
const CODES = { cancel: 'KT001', terminate: 'KT002' } as const

export interface SessionSignal {
  readonly kind: keyof typeof CODES
  readonly id: number
}

const replaced = (kind: SessionSignal['kind'], more: string): string => `
  alter function pg_catalog.pg_${kind}_backend rename to pg_${kind}_process;
  create function pg_catalog.pg_${kind}_backend(pid int${more}) returns boolean strict language plpgsql as $$ begin
    if not pid = any (string_to_array(current_setting('${SESSIONS_SETTING}', true), ',')::int[]) then
      raise warning 'PID % is not a PostgreSQL backend process', pid;
      return false;
    end if;
    raise info '%', pid using errcode = '${CODES[kind]}';
    return true;
  end $$;`

export const SIGNAL_FUNCTIONS = replaced('cancel', '') + replaced('terminate', ', timeout bigint default 0')

export const maySignal = (sql: string): boolean => /pg_(?:cancel|terminate)_backend/i.test(sql)

/** @returns undefined: the message is for the client */
export function signalIn(notice: Message): SessionSignal | undefined {
  if (notice.type !== 'N') return undefined
  const fields = errorFields(notice)
  const kind = (['cancel', 'terminate'] as const).find(one => CODES[one] === fields.get('C'))
  return kind === undefined ? undefined : { kind, id: Number(fields.get('M')) }
}
