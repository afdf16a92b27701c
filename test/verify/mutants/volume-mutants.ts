import type { Mutant } from './mutant.ts'

const VOLUMES_DIR = 'kube/addons/local-volumes'

function mutant(name: string, file: string, find: string, instead: string): Mutant {
  const patch = {
    file: /^(machines|kube)\//.test(file) ? file : `${VOLUMES_DIR}/${file}`,
    find,
    instead,
  }
  return { name, patch, world: { type: 'volumes' }, seedsMax: 60 }
}

/** One or more for each rule of `keelson sim --volumes`. */
export const VOLUMES: readonly Mutant[] = [
  // Never two writers.
  mutant('takes a volume over before its lease ends', 'node/replica', '(1 + MARGIN.share)', '0.7'),
  mutant(
    'drops the lease of a volume before the API knows',
    'node/lease',
    'Math.min(',
    'Math.max(',
  ),
  // The newest data is never deleted.
  mutant(
    'deletes the source of a volume before its target has it',
    'node/leaving',
    'isSettled(node.placement) &&',
    '',
  ),
  mutant(
    'deletes the writes that a volume lost in a failover',
    'node/leaving',
    "hasSealed && origin.cause === 'move'",
    'true',
  ),
  mutant(
    'moves a volume without its last writes',
    'node/primary',
    'send(step, primary, epoch)',
    'primary.sealed = epoch',
  ),
  // It is never passed over without a question.
  mutant(
    'promotes the copy of a volume over a newer backup',
    'control/succession',
    'wouldPassOver(placement, saved, candidate))',
    'false)',
  ),
  mutant(
    'believes a restored store about a volume',
    'control/recovery',
    'if (later !== undefined)',
    'if (false)',
  ),
  mutant(
    'ends the recovery of a volume without the word of its nodes',
    'control/step',
    'awaitedNodes(placement, situation).length > 0',
    'false',
  ),
  // What is called saved can be restored.
  mutant(
    'prunes the last backup of a volume',
    'machines/backups/repository/retention',
    '!needed.has(`${backup}/${volume}`) &&',
    '',
  ),
  // The rules of the lives. The first three are how Keelson 0.5.0 decided.
  // A restore, the loss of its node and a day must follow each other, with no backup between.
  {
    ...mutant(
      'keeps the last backup of a volume, and not that of its claim',
      'machines/backups/repository/retention',
      'rules.claims.flatMap((claim) => {',
      `rules.claims.flatMap(({ bound, volumes }) => {
      const claim = { claim: '', bound, volumes: new Map([...volumes.keys()].map((v) => [v])) }`,
    ),
    seedsMax: 300,
  },
  mutant(
    'restores an older backup over a volume that has failed over',
    'machines/restores/claims/plan',
    'assertNoFailover(plan, survey, request)',
    '',
  ),
  mutant(
    'runs a pod on the deleted volume of a claim after a restore of the store',
    'control/situation',
    'unlisted: unlistedVolumes(view, nodes)',
    'unlisted: []',
  ),
  mutant(
    'only reports the later volume of a claim, and does not go on with it',
    'control/placer',
    'if (successor !== undefined)',
    'if (false)',
  ),
  mutant(
    'says that a restored claim has no backup',
    'machines/backups/repository/retention',
    "one.relation === 'present' || one.relation === 'displaced'",
    'one.isOfBoundVolume',
  ),
  mutant(
    'counts on a backup of a volume that a restore has displaced',
    'kube/api/backups/claim-data',
    "leadsTo(set, bound, descent) ? 'present' : 'displaced'",
    "'present'",
  ),
  mutant(
    'is silent about a later volume of a claim',
    'control/later-volume',
    '!noticed.includes(volume)',
    'false',
  ),
  mutant(
    'shrinks a volume to its size in a restored store',
    'control/recovery',
    'Math.max(spec.capacityBytes, ...sizes)',
    'spec.capacityBytes',
  ),
  // The pod runs, and no leftovers stay.
  {
    ...mutant(
      'fails a volume over when the whole network was down',
      'node/replica',
      'leaseMs * CONNECTED_SHARE',
      '0',
    ),
    // Few seeds have an outage that shows it.
    seedsMax: 200,
  },
  mutant(
    'gives up the failover of a volume for a move',
    'control/situation',
    'return isMarkedSuspected(holder) &&',
    'return false &&',
  ),
  mutant(
    'needs the API to renew the lease of a volume',
    'node/volume-state-machine-runner',
    ".call({ verb: 'renew' }, timeoutMs)",
    ".call({ verb: 'renew' }, timeoutMs).then((term) => this.#parts.read().then(() => term))",
  ),
  mutant(
    'keeps the lease of a volume when its agent stops',
    'node/step',
    'node.isStopping = true',
    '',
  ),
  mutant(
    'leaves a volume on a dead node',
    'control/succession',
    'isFenced && wantsFailover',
    'false',
  ),
  mutant('keeps a spare copy of a volume', 'node/leaving', 'if (!leaving.isClean)', 'if (false)'),
]
