import { createPrivateKey, X509Certificate } from 'node:crypto';
import { rename, rm } from 'node:fs/promises';
import path from 'node:path';
import {
  isLockedError,
  readIfPresent,
  StateError,
  syncDirectory,
  writeFileAtomic,
  writeFileSynced,
} from './atomic-file.ts';
import { type DiskLock, writeKeyFile } from './disk-lock.ts';

/** A node's certificate, its key, and the root they hang on; all PEM. */
export interface NodeCertificates {
  readonly rootCertificatePem: string;
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

const PUBLIC_MODE = 0o644;

/**
 * The three files of a node's identity. Certificate and key must fit each other after a crash at any moment, and two
 * files can't be renamed at once. So the new certificate is first laid beside the old one, then the key is replaced,
 * then the certificate is renamed into place:
 *
 *   .node.crt new   node.key old   node.crt old    the old pair counts
 *   .node.crt new   node.key NEW   node.crt old    the key fits the waiting certificate: the rename is made up for
 *                   node.key NEW   node.crt NEW    done
 */
export class CertificateFiles {
  readonly rootFile: string;
  readonly certificateFile: string;
  readonly keyFile: string;
  private readonly directory: string;
  private readonly waitingFile: string;
  private readonly lock: DiskLock;
  /** Asks the process that has the unlock key for the node's key; undefined if that fails. */
  borrowKey: (() => Promise<string | undefined>) | undefined;

  constructor(directory: string, lock: DiskLock) {
    this.lock = lock;
    this.directory = directory;
    this.rootFile = path.join(directory, 'root.crt');
    this.certificateFile = path.join(directory, 'node.crt');
    this.keyFile = path.join(directory, 'node.key');
    this.waitingFile = path.join(directory, '.node.crt');
  }

  async save(certificates: NodeCertificates): Promise<void> {
    await writeFileAtomic(this.rootFile, certificates.rootCertificatePem, PUBLIC_MODE);
    await rm(this.waitingFile, { force: true });
    await writeFileSynced(this.waitingFile, certificates.certificatePem, PUBLIC_MODE);
    await syncDirectory(this.directory);
    const key = Buffer.from(certificates.privateKeyPem);
    // A worker's key is never encrypted: after a demotion no process could open it.
    const isManager = isOfManager(certificates.certificatePem);
    await writeKeyFile(this.keyFile, async () => (isManager ? this.lock.seal(key) : key));
    await this.completeRename();
    // The directory may have been locked during the write.
    if (isManager) await this.lock.rewrite(this.keyFile);
  }

  /** Undefined when there are none. Rejects with StateError `locked`, or `corrupt` if they do not match. */
  async load(): Promise<NodeCertificates | undefined> {
    const [rootCertificatePem, storedKey, certificatePem, waitingPem] = await Promise.all(
      [this.rootFile, this.keyFile, this.certificateFile, this.waitingFile].map(readIfPresent),
    );
    if (rootCertificatePem === undefined || storedKey === undefined) return undefined;
    const privateKeyPem = await this.openKey(storedKey);
    if (certificatePem !== undefined && fit(certificatePem, privateKeyPem)) {
      return { rootCertificatePem, certificatePem, privateKeyPem };
    }
    if (waitingPem !== undefined && fit(waitingPem, privateKeyPem)) {
      await this.completeRename();
      return { rootCertificatePem, certificatePem: waitingPem, privateKeyPem };
    }
    throw new StateError(
      'corrupt',
      `${this.certificateFile} and ${this.keyFile} do not match. ` +
        'Restore both from one backup, or remove the directory and join again.',
    );
  }

  private async openKey(storedKey: string): Promise<string> {
    try {
      return Buffer.from(await this.lock.open(Buffer.from(storedKey), this.keyFile)).toString();
    } catch (error) {
      const borrowed = isLockedError(error) ? await this.borrowKey?.() : undefined;
      if (borrowed === undefined) throw error;
      return borrowed;
    }
  }

  private async completeRename(): Promise<void> {
    await rename(this.waitingFile, this.certificateFile);
    await syncDirectory(this.directory);
  }
}

function isOfManager(certificatePem: string): boolean {
  try {
    return /^OU=swarm-manager$/m.test(new X509Certificate(certificatePem).subject);
  } catch {
    return false;
  }
}

function fit(certificatePem: string, privateKeyPem: string): boolean {
  try {
    return new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(privateKeyPem));
  } catch {
    return false;
  }
}
