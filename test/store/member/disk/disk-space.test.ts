import { test } from 'tap'
import type { MemberDataDisk } from '../../../../src/base/index.ts'
import { DiskSpace, useReserve } from '../../../../src/store/member/disk/disk-space.ts'

const MIB = 1024 * 1024

/** A disk whose free space follows its files. */
function diskWith(freeMib: number) {
  const files = new Map<string, number>()
  const state = { freeMib, writes: 0 }
  const disk = {
    freeBytes: async () => state.freeMib * MIB,
    exists: async (path: string) => files.has(path),
    writeFile: async (path: string, bytes: Uint8Array) => {
      files.set(path, bytes.length / MIB)
      state.freeMib -= bytes.length / MIB
      state.writes += 1
    },
    remove: async (path: string) => {
      state.freeMib += files.get(path) ?? 0
      files.delete(path)
    },
  } as MemberDataDisk
  return { disk, state }
}

test('on a disk with ample space, a member allocates only its 16 MiB reserve', async (t) => {
  const { disk, state } = diskWith(10_000)
  const space = new DiskSpace(disk)
  for (let looks = 0; looks < 30; looks++) await space.look()
  t.equal(state.freeMib, 10_000 - 16)
})

test('a member accepts puts until the disk space that another program left free is used up', async (t) => {
  for (const left of [40, 10, 1]) {
    const { disk, state } = diskWith(500)
    await new DiskSpace(disk).look()
    state.freeMib = left
    const restarted = new DiskSpace(disk)
    await restarted.look()
    t.ok(await restarted.hasRoom())
    let written = 0
    for (; !restarted.isLow; written++) {
      state.freeMib -= 1
      await restarted.look()
    }
    t.equal(written, left + 1)
    t.equal(state.freeMib, 63, 'the headroom is free for deletes and compactions')
    t.notOk(await restarted.hasRoom())
    t.equal(state.writes, 7, 'no file was written twice')
  }
})

test('a member reports no space on a just-filled disk, even though it holds reserve files', async (t) => {
  const { disk, state } = diskWith(500)
  const space = new DiskSpace(disk)
  await space.look()
  state.freeMib = 0
  t.notOk(await space.hasRoom())
})

test('a member that starts on a full disk deletes all its reserve files to free space', async (t) => {
  const { disk, state } = diskWith(500)
  await new DiskSpace(disk).look()
  state.freeMib = 0
  await useReserve(disk)
  t.equal(state.freeMib, 80)
})

test('a member stops creating reserve files when another program fills the disk meanwhile', async (t) => {
  const { disk, state } = diskWith(500)
  const write = disk.writeFile.bind(disk)
  disk.writeFile = async (path, bytes) => {
    await write(path, bytes)
    if (state.writes === 3) state.freeMib = 40
  }
  await new DiskSpace(disk).look()
  t.equal(state.freeMib, 40)
})
