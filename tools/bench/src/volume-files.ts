import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';

const FILES_PER_DIRECTORY = 200;

/** Fills a directory with files that neither compress nor repeat. A second call replaces them. */
export function writeRandomFiles(path: string, fileCount: number, fileBytes: number): void {
  for (let index = 0; index < fileCount; index += 1) {
    const directory = `${path}/${Math.floor(index / FILES_PER_DIRECTORY)}`;
    if (index % FILES_PER_DIRECTORY === 0) mkdirSync(directory, { recursive: true });
    writeFileSync(`${directory}/${index}`, randomBytes(fileBytes));
  }
}
