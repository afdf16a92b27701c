/** etcdctl's commands, which are there without `ctl` before them too. */
const ETCDCTL = new Set([
  'get',
  'put',
  'del',
  'txn',
  'watch',
  'compaction',
  'lease',
  'member',
  'endpoint',
  'alarm',
  'defrag',
  'move-leader',
  'snapshot',
  'downgrade',
  'lock',
  'elect',
  'auth',
  'user',
  'role',
  'check',
  'make-mirror',
  'completion',
  'version',
  'options',
  'status',
  'top',
  'shell',
  'migrate',
  'hashkv',
])

/**
 * Runs `keelson` with these arguments and resolves with its exit code. Each part is loaded as far
 * as it is needed: a member shall not carry the commands, nor they the member.
 */
export async function runKeelson(given: readonly string[]): Promise<number | undefined> {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // Whoever read, such as `head`, has seen enough, or the terminal was closed.
    if (error.code === 'EPIPE' || error.code === 'EIO') process.exit()
    throw error
  })
  const args = plainly(given)
  const [first = ''] = args
  if (first === 'server') {
    // Its flags are etcd's, and read in etcd's way.
    return (await import('./commands/server.ts')).runServer(args.slice(1))
  }
  if (first === '--version' || first === '-V') {
    return (await import('./commands/server.ts')).runServer(['--version'])
  }
  if (first === 'ctl' || isForCtl(args)) {
    return (await import('./commands/ctl.ts')).runCtlHere(first === 'ctl' ? args.slice(1) : args)
  }
  if (first === 'sim') return (await import('../verify/sim/index.ts')).runSim(args.slice(1))
  if (first === 'chaos')
    return (await import('../verify/chaos/index.ts')).runChaosProgram(args.slice(1))
  return (await import('./program.ts')).runProgram(args)
}

/** Scripts give etcdctl its flags before the command: `--endpoints=URL get KEY`. */
function isForCtl(args: readonly string[]): boolean {
  const [first = ''] = args
  if (ETCDCTL.has(first)) return true
  // Keelson's own commands have this one too: what comes after its value decides.
  if (first.startsWith('-w')) return isForCtl(args.slice(first === '-w' ? 2 : 1))
  const isOwn = first === '--help' || first.startsWith('--output')
  return first.startsWith('--') && !isOwn && args.some((arg) => ETCDCTL.has(arg))
}

/** What can be said in two ways. */
function plainly(given: readonly string[]): readonly string[] {
  const [first, second] = given
  // Etcd has its gateway behind the same name as its server.
  if (first === 'server' && second === 'gateway') return given.slice(1)
  // Each part reads its arguments in its own way, and says itself what they are.
  return first === 'help' && second !== undefined ? [...given.slice(1), '--help'] : given
}
