// Sends one mail for each request. With BUG=stays-open, its circuit breaker never closes after an error.
const { createServer } = require('node:http')
const { text } = require('node:stream/consumers')

const { BUG, MAIL_URL, PORT = 3000 } = process.env
let isOpen = false

createServer(async (request, response) => {
  const body = await text(request)
  console.log(`received ${request.url} ${body}`)
  if (isOpen) return response.writeHead(503).end()
  const headers = { 'idempotency-key': String(JSON.parse(body).id) }
  const sent = await fetch(`${MAIL_URL}/send`, { method: 'POST', headers, body }).catch(() => undefined)
  if (!sent?.ok && BUG === 'stays-open') isOpen = true
  response.writeHead(sent?.ok ? 200 : 503).end()
}).listen(PORT)
