import type { Mutant } from './mutant.ts'

const DETECTOR = 'failover/node-failure-detector'
const HOLDER = 'failover/floating-ip-holder'

function mutant(name: string, file: string, find: string, instead: string): Mutant {
  const world = { type: 'failover' } as const
  return { name, patch: { file: `kube/network/${file}`, find, instead }, world, seedsMax: 20 }
}

/** One or more for each rule of `keelson sim --failover`. */
export const FAILOVER: readonly Mutant[] = [
  mutant('keeps sending to a silent node', 'proxy/service-rules', 'steering === undefined', 'true'),
  mutant(
    'empties a Service on suspicion',
    'proxy/service-ports',
    'marked : targets',
    'marked : marked',
  ),
  mutant('takes a busy agent for a dead node', DETECTOR, 'this.#hooks.tcpProbe(', 'void ('),
  mutant(
    'takes a lost packet for a dead node',
    DETECTOR,
    'TCP_PROBES_MAX = 10',
    'TCP_PROBES_MAX = 1',
  ),
  mutant('trusts a flapping node at once', DETECTOR, '2 ** silences', '1'),
  mutant('returns an address to a flapping node', HOLDER, 'cutOff: 0', 'cutOff: 5000'),
  mutant('trusts a node that has just booted', DETECTOR, "presence === 'trusted' &&", ''),
  mutant('never takes a silent node back', DETECTOR, "health === 'recovering'", 'false'),
  mutant('leaves an address on a dead node', 'failover/ranking', 'Math.min(...ranks)', 'ranks[0]'),
  mutant(
    'takes an address that is answered',
    HOLDER,
    'if (this.#rivalSince !== undefined)',
    'if (this.#rivalSince !== undefined && this.#isHeld)',
  ),
  mutant('keeps an address beside a rival', HOLDER, 'forMs >= patienceMs', 'false'),
]
