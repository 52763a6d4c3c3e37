// In the API's texts, an image is a marker with the SHA-256 of its file.
const kMarker = /<image:([0-9a-f]{64})>/g, kMarkerLength = 72;
export const kNoImage = '[image]';

export interface RunOfImage { job: string; run: number }
export type Piece = { text: string; digest?: undefined } | { digest: string };

export function split_at_images(text: string): Piece[] {
  return text.split(kMarker).flatMap((part, index): Piece[] => (index % 2 === 1 ? [{ digest: part }] : part === '' ? [] : [{ text: part }]));
}

// For a place that can show only text.
export function without_images(text: string): string {
  return text.replace(kMarker, kNoImage);
}

// `beginning` is that of `text`. If it ends within a marker, this gives it the rest.
export function with_whole_markers(beginning: string, text: string): string {
  const start = beginning.lastIndexOf('<'), first = split_at_images(text.slice(start, start + kMarkerLength))[0];
  return start >= 0 && first?.digest !== undefined ? text.slice(0, Math.max(beginning.length, start + kMarkerLength)) : beginning;
}
