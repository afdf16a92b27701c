import { errorText, UsageError } from '../../base/index.ts'
import { runServer } from '../../machines/member/run-server.ts'
import { KEELSON_VERSION } from '../../os/program/version.ts'
import { API_VERSION } from '../../store/server/index.ts'
import { parseServerFlags } from '../flags/parse-server-flags.ts'

const EXIT_FAILED = 1
const EXIT_USAGE = 2

/** `keelson server`: runs one member until it is signalled. Resolves with the exit status. */
export async function runServerCommand(args: readonly string[]): Promise<number> {
  const ask = await parseServerFlags(args, process.env)
  switch (ask.type) {
    case 'version':
      console.log(`etcd Version: ${API_VERSION}\nKeelson Version: ${KEELSON_VERSION}`)
      return 0
    case 'help':
      console.log(ask.text)
      return 0
    case 'refused':
      console.error(`keelson server: ${ask.message} (see keelson server --help)`)
      return EXIT_USAGE
    case 'run':
      setProcessName(process.env['KEELSON_PROCESS_NAME'])
      return runServer(ask).catch((error: unknown) => {
        console.error(`keelson server: ${errorText(error)}`)
        return error instanceof UsageError ? EXIT_USAGE : EXIT_FAILED
      })
  }
}

/** For scripts that find their server with `pgrep etcd`. The name replaces the command line. */
function setProcessName(name: string | undefined): void {
  if (name) process.title = name
}
