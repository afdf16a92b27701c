import { Command, InvalidArgumentError, Option } from 'commander'
import { wholeNumber } from '../../src/verify/chaos/usage.ts'

/** The exit status for flags that make no sense. */
export const EXIT_USAGE = 2

/** The flags that a benchmark which runs only as a whole does not take. */
const WHOLE_ONLY = [
  'only',
  'chart',
  'api',
  'underKubernetes',
  'neighbours',
  'large',
  'layers',
  'changes',
  'draw',
]
/** The flags that need a benchmark which can run another Keelson than the plain checkout. */
const OTHER_KEELSON = ['side', 'nodeFlags', 'paired', 'against', 'againstNode']
const PAIRABLE = ['cluster', 'idle', 'plan']

/** The benchmarks that run only as a whole, and the further flags that each does not take. */
const WHOLE: Readonly<Record<string, { help: string; refuses?: readonly string[] }>> = {
  client: {
    help: "measure the TypeScript client instead, beside npm's etcd3, in paired rounds",
    refuses: ['peerBin'],
  },
  cluster: { help: 'benchmark the control plane instead, beside the Kubernetes on PATH' },
  pods: { help: 'benchmark real pods instead, beside the Kubernetes on PATH; needs root' },
  idle: { help: 'measure an idle machine instead, beside the Kubernetes on PATH; needs root' },
  services: { help: 'measure a node with 5,000 Services instead, beside kube-proxy; needs root' },
  start: { help: 'measure the start of keelson/testing instead, beside etcd and kube-apiserver' },
  takeover: {
    help: "measure how long controllers pause after their machine's death instead; needs root",
    refuses: ['peerBin'],
  },
  fromOthers: {
    help: 'measure the pause of a move from k3s and kubeadm, and back, instead; needs root',
    refuses: ['peerBin'],
  },
  failover: { help: 'measure traffic while machines fail instead, beside Kubernetes; needs root' },
  calm: {
    help: 'count false failovers under load and packet loss instead, for a minute a round',
    refuses: ['peerBin'],
  },
  slow: { help: 'count elections on slow machines instead, for a minute a round; needs root' },
  volumes: {
    help: 'measure PostgreSQL through moves and failovers instead; needs root',
    refuses: ['peerBin'],
  },
  backups: {
    help: 'measure the backup and the restore of a volume instead; needs root and restic',
    refuses: ['peerBin'],
  },
  restore: {
    help: 'measure a restore from the continuous backup instead, and what it loses',
    refuses: ['peerBin'],
  },
  move: {
    help: 'measure the pause of a live move from etcd instead, under the Kubernetes on PATH',
  },
  plan: { help: 'measure plan, why and the console on 3,000 pods instead', refuses: ['peerBin'] },
  authorization: {
    help: 'measure what RBAC adds to the CPU of a get instead',
    refuses: ['peerBin'],
  },
  scale: {
    help: 'measure a large cluster of simulated nodes instead; with --peer-bin, beside Kubernetes',
    refuses: ['quick', 'rounds', 'seconds'],
  },
}

/** The flags of `npm run bench`. */
export interface Flags {
  readonly quick?: true
  readonly api?: true
  readonly underKubernetes?: true
  readonly neighbours?: true
  readonly large?: true
  readonly paired?: true
  readonly against?: readonly string[]
  readonly againstNode?: readonly string[]
  readonly layers?: true
  readonly changes?: true
  readonly client?: true
  readonly cluster?: true
  readonly pods?: true
  readonly idle?: true
  readonly services?: true
  readonly start?: true
  readonly takeover?: true
  readonly fromOthers?: true
  readonly failover?: true
  readonly calm?: true
  readonly slow?: true
  readonly volumes?: true
  readonly backups?: true
  readonly restore?: true
  readonly move?: true
  readonly plan?: true
  readonly authorization?: true
  readonly scale?: true
  readonly scaleNodes: number
  readonly scalePods: number
  readonly only?: RegExp
  readonly rounds?: number
  readonly seconds?: number
  readonly side?: 'keelson' | 'peer'
  readonly nodeFlags?: readonly string[]
  readonly peerBin?: string
  readonly json?: string
  readonly chart?: string
  readonly draw?: readonly string[]
}

/** Parses the command line, or exits. */
export function parseFlags(): Flags {
  const command = new Command('bench')
    .description('Benchmarks Keelson, and etcd if available, under the same load on this machine.')
    .option('--quick', 'run one short round of the main cases, in under two minutes')
    .option(
      '--only <pattern>',
      "run only the cases whose title matches; ^go selects those of etcd's benchmark tool",
      pattern,
    )
    .option(
      '--rounds <count>',
      'measure each case this often (default: 3, or 6 with --paired, whose intervals need 2)',
      wholeNumber,
    )
    .option(
      '--seconds <number>',
      'size a measurement for about this long (default: 4, 1 with --paired, 12 with --neighbours)',
      seconds,
    )
    .addOption(
      new Option(
        '--side <side>',
        'measure one side alone; in a paired run, keelson leaves out only the peer',
      ).choices(['keelson', 'peer']),
    )
    .option(
      '--node-flags <flags>',
      "run Keelson's servers with these flags of Node, such as '--cpu-prof --cpu-prof-dir=prof'",
      (text) => text.split(' ').filter(Boolean),
    )
    .option(
      '--api',
      'benchmark requests to the Kubernetes API instead, beside the Kubernetes on PATH',
    )
    .addOption(
      new Option(
        '--under-kubernetes',
        'benchmark the store under the Kubernetes on PATH instead',
      ).conflicts('api'),
    )
    .addOption(
      new Option(
        '--neighbours',
        'measure a quiet client beside floods of the store instead; needs Go',
      ).conflicts(['api', 'underKubernetes', 'layers', 'changes', 'chart', 'draw']),
    )
    .addOption(
      new Option(
        '--large',
        "measure starts, scans and new members of large stores instead; needs Go and etcd's tool",
      ).conflicts(['api', 'underKubernetes', 'neighbours', 'layers', 'changes', 'chart', 'draw']),
    )
    .addOption(
      new Option(
        '--paired',
        'repeat on new servers, in short turns for the store, and give each ratio an interval',
      ).conflicts(['chart', 'draw']),
    )
    .addOption(
      new Option(
        '--against <commits...>',
        'also compare with these commits of Keelson; implies --paired',
      )
        .implies({ paired: true })
        .conflicts(['chart', 'draw']),
    )
    .addOption(
      new Option(
        '--against-node <programs...>',
        'also compare with this checkout on these builds of Node; implies --paired',
      )
        .implies({ paired: true })
        .conflicts(['chart', 'draw']),
    )
    .addOption(
      new Option('--layers', "measure what each of a member's layers adds to the cost of a put")
        .implies({ paired: true })
        .conflicts(['only', 'api', 'underKubernetes', 'chart', 'draw']),
    )
    .addOption(
      new Option(
        '--changes',
        'also compare a busy put with this checkout under --backup-changes 2s',
      )
        .implies({ paired: true, side: 'keelson' })
        .conflicts(['only', 'api', 'underKubernetes', 'layers', 'chart', 'draw']),
    )
    .option('--scale-nodes <count>', 'the nodes of --scale', wholeNumber, 1000)
    .option('--scale-pods <count>', 'the pods of --scale', wholeNumber, 30_000)
    .option('--peer-bin <path>', 'the etcd to compare with (default: the one on PATH, if any)')
    .option('--json <file>', 'also write all results to this file')
    .option('--chart <file.svg>', 'draw a chart of the results relative to the peer')
    .option('--draw <files...>', 'measure nothing, and draw --chart from these files of --json')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE))
  for (const [name, { help, refuses = [] }] of Object.entries(WHOLE)) {
    const others = Object.keys(WHOLE).filter((other) => other !== name)
    const unpaired = PAIRABLE.includes(name) ? [] : OTHER_KEELSON
    const flag = name.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)
    command.addOption(
      new Option(`--${flag}`, help).conflicts([...WHOLE_ONLY, ...unpaired, ...others, ...refuses]),
    )
  }
  return command.parse().opts()
}

function seconds(text: string): number {
  const value = Number(text)
  if (Number.isFinite(value) && value >= 0.1) return value
  throw new InvalidArgumentError('expected a number of at least 0.1')
}

function pattern(text: string): RegExp {
  try {
    return new RegExp(text, 'i')
  } catch {
    throw new InvalidArgumentError('expected a regular expression')
  }
}
