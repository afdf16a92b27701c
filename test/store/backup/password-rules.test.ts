// The rules of the backups' password, on a model of a place in which a change stops at any step.
import { test } from 'tap'
import { encrypt, fitsPassword } from '../../../src/store/backup/archive/index.ts'
import {
  judgePassword,
  planPasswordChange,
  type PasswordChangeState,
  type PasswordChangeStep,
} from '../../../src/store/backup/password/password-rules.ts'

void test('a password is accepted only if it opens the repository and all key archives', async (t) => {
  const cases = [
    [undefined, [], 'right'],
    [true, [true], 'right'],
    [false, [], 'wrong'],
    [false, [true], 'wrong'],
    [undefined, [false, false], 'wrong'],
    [undefined, [true, false], 'partial'],
    [true, [false], 'partial'],
  ] as const
  for (const [opensRepository, opensArchives, verdict] of cases) {
    const fit = { opensRepository, opensArchives }
    t.equal(judgePassword(fit), verdict, JSON.stringify(fit))
  }
})

function after(
  { repository, archives }: PasswordChangeState,
  step: PasswordChangeStep,
): PasswordChangeState {
  if (step.type === 'copyArchive') return { repository, archives }
  if (step.type === 'encryptArchive') {
    const rewritten = { name: step.name, opensWith: 'new' } as const
    return {
      repository,
      archives: archives.map((one) => (one.name === step.name ? rewritten : one)),
    }
  }
  const change = step.type === 'addKey' ? { new: 'added' } : { old: undefined }
  return {
    archives,
    repository: repository && {
      ...repository,
      [step.owner]: { ...repository[step.owner], ...change },
    },
  }
}

void test('after each step of a password change, one password fully opens each backup', async (t) => {
  let state: PasswordChangeState = {
    repository: { user: { old: 'a', new: undefined }, nodes: { old: 'b', new: undefined } },
    archives: ['first.db', 'second.db'].map((name) => ({ name, opensWith: 'old' })),
  }
  for (let left = 6; left > 0; left--) {
    const steps = planPasswordChange(state) ?? []
    t.equal(steps.length, left, 'a second run goes on where the first has stopped')
    if (steps[0]) state = after(state, steps[0])
    for (const { name, opensWith } of state.archives) {
      t.ok(opensWith !== 'neither' && state.repository?.user[opensWith], name)
    }
  }
  t.same(planPasswordChange(state), [])
  const added = { old: undefined, new: 'added' }
  t.strictSame(state.repository, { user: added, nodes: added })
})

void test('a password change needs a password that opens the backup location', async (t) => {
  const none = { old: undefined, new: undefined }
  const archives = [{ name: 'first', opensWith: 'old' }] as const
  t.equal(planPasswordChange({ repository: { user: none, nodes: none }, archives }), undefined)
  const foreign = [{ name: 'first', opensWith: 'neither' }] as const
  t.equal(planPasswordChange({ repository: undefined, archives: foreign }), undefined)
})

void test('a truncated key archive does not make the right password look wrong', async (t) => {
  const tar = Buffer.alloc(2048)
  tar.write('ustar', 257)
  const archive = await encrypt(tar, 'right')
  t.equal(await fitsPassword(archive.subarray(0, 1001), 'right'), true)
  t.equal(await fitsPassword(archive.subarray(0, 100), 'right'), undefined)
  t.equal(await fitsPassword(archive, 'wrong'), false)
})
