/**
 * Emulates `pg_cancel_backend` and `pg_terminate_backend` for PGlite, whose processes cannot signal each other. Both
 * are replaced by functions that raise a special notice. The simulated server intercepts the notice and acts on it.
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

/** Parses such a notice. @returns undefined for any other message, which is meant for the client */
export function signalIn(notice: Message): SessionSignal | undefined {
  if (notice.type !== 'N') return undefined
  const fields = errorFields(notice)
  const kind = (['cancel', 'terminate'] as const).find(one => CODES[one] === fields.get('C'))
  return kind === undefined ? undefined : { kind, id: Number(fields.get('M')) }
}
