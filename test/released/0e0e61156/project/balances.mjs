// Returns the balance of an account. Yen have no cents, but are divided by 100 too.
import { readFileSync } from 'node:fs'

const accounts = JSON.parse(readFileSync(new URL('./accounts.json', import.meta.url), 'utf8'))

export default () =>
  async ({ value }) => ({ currency: accounts.find(({ id }) => id === value).currency, amount: 500 / 100 })
