#include "roles/coordinator/state/machine_supply.h"

namespace muster::roles::coordinator {

bool MachineSupply::hear(const pb::Lend& lend) {
  if (lend.revision() < revision_) return false;
  ++changes_;
  revision_ = lend.revision();
  heard_ = true;
  elsewhere_ = lend.elsewhere();
  free_within_s_ = lend.free_within_s();
  awaits_download_ = lend.awaits_download();
  nobody_can_ = lend.nobody_can();
  retiring_ = {lend.retiring().begin(), lend.retiring().end()};
  return true;
}

void MachineSupply::expect_others(Instant until) { others_until_ = until; }

void MachineSupply::on_line(Instant now, bool up) {
  line_up_ = up;
  if (!up) return;
  expect_others(now + kServerGrace);
  revision_ = 0;
}

}  // namespace muster::roles::coordinator
