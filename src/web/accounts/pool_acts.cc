#include "web/accounts/pool_acts.h"

#include <atomic>
#include <memory>

namespace muster::web {
namespace {

// One more under way, for as long as it lives.
class UnderWay {
 public:
  explicit UnderWay(std::atomic<size_t>& count) : count_(count), before_(count.fetch_add(1)) {}
  ~UnderWay() { count_.fetch_sub(1); }
  UnderWay(const UnderWay&) = delete;
  UnderWay& operator=(const UnderWay&) = delete;
  [[nodiscard]] size_t before() const { return before_; }

 private:
  std::atomic<size_t>& count_;
  const size_t before_;
};

}  // namespace

PoolActs bounded(PoolActs acts, size_t most) {
  const auto count = std::make_shared<std::atomic<size_t>>(0);
  const auto bound = [&]<typename Reply, typename... Asked>(std::function<Reply(Asked...)>& act,
                                                            size_t its_most) {
    act = [count, its_most, act = std::move(act)](Asked... asked) -> Reply {
      const UnderWay under_way(*count);
      if (under_way.before() < its_most) return act(asked...);
      return fail(Code::kTryLater, "The pool's server is busy. Try again in a moment.");
    };
  };
  bound(acts.make_token, most);
  bound(acts.revoke_token, most);
  bound(acts.submit, most - 1);
  bound(acts.cancel, most);
  bound(acts.remove_machine, most);
  bound(acts.pardon, most);
  if (acts.change_job) bound(acts.change_job, most);
  if (acts.set_account) bound(acts.set_account, most);
  return acts;
}

}  // namespace muster::web
