/** Names the client that is installed here. A variable would not do, since reports mask the values of variables. */
module.exports = Object.keys(require('./package.json').dependencies)[0]
