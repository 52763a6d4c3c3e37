#pragma once

#include <cstdint>

namespace muster::eval {

struct MmluSubject {
  const char* category;
  const char* name;
  int64_t test_rows;
};

// In the order of lm-eval's groups.
inline constexpr MmluSubject kMmluSubjects[] = {
    {"stem", "abstract_algebra", 100},
    {"stem", "anatomy", 135},
    {"stem", "astronomy", 152},
    {"stem", "college_biology", 144},
    {"stem", "college_chemistry", 100},
    {"stem", "college_computer_science", 100},
    {"stem", "college_mathematics", 100},
    {"stem", "college_physics", 102},
    {"stem", "computer_security", 100},
    {"stem", "conceptual_physics", 235},
    {"stem", "electrical_engineering", 145},
    {"stem", "elementary_mathematics", 378},
    {"stem", "high_school_biology", 310},
    {"stem", "high_school_chemistry", 203},
    {"stem", "high_school_computer_science", 100},
    {"stem", "high_school_mathematics", 270},
    {"stem", "high_school_physics", 151},
    {"stem", "high_school_statistics", 216},
    {"stem", "machine_learning", 112},
    {"other", "business_ethics", 100},
    {"other", "clinical_knowledge", 265},
    {"other", "college_medicine", 173},
    {"other", "global_facts", 100},
    {"other", "human_aging", 223},
    {"other", "management", 103},
    {"other", "marketing", 234},
    {"other", "medical_genetics", 100},
    {"other", "miscellaneous", 783},
    {"other", "nutrition", 306},
    {"other", "professional_accounting", 282},
    {"other", "professional_medicine", 272},
    {"other", "virology", 166},
    {"social_sciences", "econometrics", 114},
    {"social_sciences", "high_school_geography", 198},
    {"social_sciences", "high_school_government_and_politics", 193},
    {"social_sciences", "high_school_macroeconomics", 390},
    {"social_sciences", "high_school_microeconomics", 238},
    {"social_sciences", "high_school_psychology", 545},
    {"social_sciences", "human_sexuality", 131},
    {"social_sciences", "professional_psychology", 612},
    {"social_sciences", "public_relations", 110},
    {"social_sciences", "security_studies", 245},
    {"social_sciences", "sociology", 201},
    {"social_sciences", "us_foreign_policy", 100},
    {"humanities", "formal_logic", 126},
    {"humanities", "high_school_european_history", 165},
    {"humanities", "high_school_us_history", 204},
    {"humanities", "high_school_world_history", 237},
    {"humanities", "international_law", 121},
    {"humanities", "jurisprudence", 108},
    {"humanities", "logical_fallacies", 163},
    {"humanities", "moral_disputes", 346},
    {"humanities", "moral_scenarios", 895},
    {"humanities", "philosophy", 311},
    {"humanities", "prehistory", 324},
    {"humanities", "professional_law", 1534},
    {"humanities", "world_religions", 171},
};

}  // namespace muster::eval
