// A program whose settings change while it runs.
//
//   node examples/store/config.ts [HOST:PORT...]
//   keelson put config/shop/checkout '{"isOpen":true,"itemsMax":20}'
import { connect, values } from 'keelson'

interface Settings {
  isOpen: boolean
  itemsMax: number
}

// A schema of Zod, Valibot or ArkType can take the place of this function.
function parseSettings(json: unknown): Settings {
  const { isOpen, itemsMax } = json as Partial<Settings>
  if (typeof isOpen !== 'boolean') throw new TypeError('isOpen must be true or false')
  if (typeof itemsMax !== 'number') throw new TypeError('itemsMax must be a number')
  return { isOpen, itemsMax }
}

const endpoints =
  process.argv.length > 2
    ? process.argv.slice(2)
    : ['127.0.0.1:2379', '127.0.0.1:22379', '127.0.0.1:32379']
await using client = connect({ endpoints })
await using config = await client.live('config/shop/', values.json(parseSettings))
process.once('SIGINT', () => config.close())

// `config.get` needs no request, so a server can call it for each of its own.
for await (const { errors, isStale } of config.changes()) {
  for (const error of errors) console.log(error.message)
  console.log(isStale ? 'checkout (may be out of date):' : 'checkout:', config.get('checkout'))
}
