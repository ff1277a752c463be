import { checkParser, malformedJson, malformedValue } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { classicOffer, describeRoot, digestOf, toOffer, writeManifest } from './image-offer.ts';
import { planLoad, readOffer } from './load-plan.ts';
import { TransferError } from './transfer-error.ts';

const [A, B] = [digestOf('a'), digestOf('b')];
const configOf = (...diffIds: string[]) =>
  Buffer.from(JSON.stringify({ architecture: 'amd64', rootfs: { diff_ids: diffIds } }));
const NO_BLOBS = { sizeOf: () => undefined, read: async function* () {} };

async function planOf(offer, blobs?: typeof NO_BLOBS, count = 0) {
  return planLoad(await readOffer(offer, 'amd64'), {
    blobs,
    hasImage: async () => false,
    findRelative: async () => ({ id: '', count }),
  });
}

it('needs a layer again on top of other layers in the classic store, and sends it once', async () => {
  const plan = await planOf(classicOffer(configOf(A, B, A, A), [10, 20, 10, 10]), undefined, 2);
  expect([plan.lacking.map(({ digest }) => digest), plan.presentBytes]).toEqual([[A], 20]);
});

it('takes no name from an offer', async () => {
  const offer = { ...classicOffer(configOf(A), []), isClassic: false };
  const named = { ...offer, root: { ...offer.root, annotations: { 'io.containerd.image.name': 'victim:1' } } };
  const { files } = (await planOf(named, NO_BLOBS)).describe(new Map());
  expect(JSON.parse(String(files.get('index.json'))).manifests).toEqual([offer.root]);
});

it('refuses an index that lists too many manifests, however deep', async () => {
  const documents = [writeManifest(configOf(), []).manifest];
  for (let depth = 0; depth < 20; depth += 1) {
    documents.unshift(Buffer.from(JSON.stringify({ manifests: Array(2).fill(describeRoot(documents[0])) })));
  }
  await expect(planOf(toOffer(describeRoot(documents[0]), documents, false))).rejects.toThrow('too many manifests');
});

async function planOrRefuse(offer) {
  for (const blobs of [undefined, NO_BLOBS]) {
    const plan = await planOf(offer, blobs);
    for (const { digest } of plan.lacking) expect(digest).toMatch(/^sha256:[0-9a-f]{64}$/);
    for (const name of plan.describe(new Map()).files.keys()) expect(name).toMatch(/^([\w.-]+|blobs\/sha256\/\w{64})$/);
  }
}

it('plans or refuses any offer', () =>
  checkParser(malformedValue(classicOffer(configOf(A, B), [])), (offer) => planOrRefuse({ ...offer }), TransferError));

it('plans or refuses any manifest', () => {
  const config = configOf(A);
  const { manifest } = writeManifest(config, [{ mediaType: 'layer', digest: A, size: 1 }]);
  const offerOf = (text: string) =>
    toOffer({ mediaType: 'manifest', digest: digestOf(text), size: 1 }, [Buffer.from(text), config], false);
  return checkParser(malformedJson(JSON.parse(String(manifest))), (text) => planOrRefuse(offerOf(text)), TransferError);
});
