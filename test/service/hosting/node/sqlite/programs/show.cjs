// Prints what a piece of code returns or throws, in one line.
const { inspect } = require('node:util')

const text = value => inspect(value, { depth: 5, breakLength: Infinity, compact: 9 })
const errorText = error => `${error.name} ${text({ ...error })} ${error.message}`

function show(name, code) {
  try {
    console.log(`${name}: ${text(code())}`)
  } catch (error) {
    console.log(`${name}: throws ${errorText(error)}`)
  }
}

module.exports = { show, text, errorText }
