// With `images=yes`, each question of the stand-in begins with a chart. The run kDropped has lost them.
import zlib from 'node:zlib';
import * as fx from './fixtures.ts';

const kCharts = 3;

export function with_chart(question: string, number: number, scenario: fx.Scenario): string {
  return scenario.images === 'yes' && question !== '' ? `<image:${fx.hex(number % kCharts, 64)}>${question.slice(0, 120)}` : question;
}

function chunk(type: string, data: Buffer): Buffer {
  const body = Buffer.concat([Buffer.from(type), data]), framed = Buffer.alloc(body.length + 8);
  framed.writeUInt32BE(data.length);
  body.copy(framed, 4);
  framed.writeUInt32BE(zlib.crc32(body), body.length + 4);
  return framed;
}

// Black bars on a transparent ground, which a dark page must not swallow. It is wider than a phone.
export function chart_of(digest: string): Buffer | undefined {
  const number = Array.from({ length: kCharts }, (_, index) => fx.hex(index, 64)).indexOf(digest), width = 900, height = 500;
  if (number < 0) return undefined;
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 4, 0, 0, 0]), rows = Buffer.alloc(height * (1 + 2 * width));
  header.writeUInt32BE(width);
  header.writeUInt32BE(height, 4);
  for (let y = 0; y < height; ++y) {
    for (let x = 0; x < width; ++x) {
      if (x % 200 >= 100 && y > 50 + 110 * ((Math.floor(x / 200) + number) % 4)) rows[y * (1 + 2 * width) + 2 * x + 2] = 255;
    }
  }
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), chunk('IHDR', header), chunk('IDAT', zlib.deflateSync(rows)), chunk('IEND', Buffer.alloc(0))]);
}
