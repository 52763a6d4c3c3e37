#include "web/live/private_topics.h"

#include "base/name_key.h"

namespace muster::web {
namespace {

std::string topic_of_operators(const std::string& topic) { return topic + "\noperators"; }

std::string topic_of_owner(const std::string& topic, const std::string& name) {
  return topic + "\nowner " + muster::key_of(name);
}

}  // namespace

std::vector<std::string> topics_of_audience(std::vector<std::string> topics,
                                            const wire::JobViewer& audience) {
  for (std::string& topic : topics) topic += audience.is_visitor ? "\nvisitors" : "\nmembers";
  return topics;
}

std::vector<std::string> topics_to_publish(const std::vector<std::string>& topics,
                                           const pb::JobRow& job) {
  if (wire::may_see(wire::JobViewer::visitor(), job)) return topics;
  if (wire::may_see({}, job)) return topics_of_audience(topics, {});
  std::vector<std::string> restricted;
  for (const std::string& topic : topics) {
    restricted.push_back(topic_of_operators(topic));
    if (!job.researcher().empty()) restricted.push_back(topic_of_owner(topic, job.researcher()));
  }
  return restricted;
}

std::set<std::string> topics_to_follow(const std::vector<std::string>& topics,
                                       const wire::JobViewer& viewer) {
  std::set<std::string> all(topics.begin(), topics.end());
  for (std::string& topic : topics_of_audience(topics, viewer)) all.insert(std::move(topic));
  for (const std::string& topic : topics) {
    if (viewer.sees_all) all.insert(topic_of_operators(topic));
    if (!viewer.name.empty()) all.insert(topic_of_owner(topic, viewer.name));
  }
  return all;
}

std::set<std::string> requested_topics(std::set<std::string> topics) {
  std::erase_if(topics,
                [](const std::string& topic) { return topic.find('\n') != std::string::npos; });
  return topics;
}

}  // namespace muster::web
